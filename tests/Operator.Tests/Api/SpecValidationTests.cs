using Operator.Core;
using Xunit;

namespace Operator.Tests;

public sealed class SpecValidationTests
{
    /// <summary>Field that the answer must name, and a spec that is wrong there.</summary>
    public static TheoryData<string, string> Wrong =>
        new()
        {
            { "spec.replicas", "replicas: 2" },
            { "spec.storage.retentionPolicy.whenDeleted", "storage: { retentionPolicy: { whenDeleted: Forget } }" },
            { "spec.storage.size", "storage: { size: much }" },
            { "spec.resources.requests.cpu", "resources: { requests: { cpu: lots } }" },
            { "spec.resources.requests.memory", "resources: { requests: { memory: 2Gi }, limits: { memory: 1Gi } }" },
            { "spec.server.heartbeatIntervalMs", "server: { heartbeatIntervalMs: 1 }" },
            { "spec.server.electionTimeoutMs", "server: { electionTimeoutMs: 400 }" },
            { "spec.server.electionTimeoutMs", "server: { heartbeatIntervalMs: 300 }" },
            { "spec.server.quota", "server: { quota: 7Gi }" },
            { "spec.server.quota", "server: { quota: big }" },
            { "spec.server.maxRequestSize", "server: { maxRequestSize: 0 }" },
            { "spec.server.maxTxnOps", "server: { maxTxnOps: 0 }" },
            { "spec.server.snapshotCatchUpEntries", "server: { snapshotCatchUpEntries: 1 }" },
            { "spec.server.logLevel", "server: { logLevel: Loud }" },
            { "spec.server.autoCompaction has neither of", "server: { autoCompaction: {} }" },
            {
                "spec.server.autoCompaction has both of",
                "server: { autoCompaction: { retainSeconds: 300, retainRevisions: 1000 } }"
            },
            { "spec.server.autoCompaction.retainSeconds", "server: { autoCompaction: { retainSeconds: 0 } }" },
            { "spec.auth.rootSecretRef.name", "auth: { rootSecretRef: { name: \"\" } }" },
            { "spec.auth.rootSecretRef.key", "auth: { rootSecretRef: { name: root, key: \"\" } }" },
            { "spec.tls.client.mode", "tls: { client: { mode: Sometimes } }" },
            { "spec.tls.caOverlapSeconds", "tls: { peer: {}, caOverlapSeconds: -1 }" },
            { "spec.tls.extraSANs", "tls: { client: {}, extraSANs: [\"not a name\"] }" },
            { "spec.tls.extraSANs has \"Store.Example\"", "tls: { client: {}, extraSANs: [Store.Example] }" },
            { "spec.tls.extraSANs has \"FD00:0::1\"", "tls: { client: {}, extraSANs: [\"FD00:0::1\"] }" },
            {
                "spec.tls.client.issuer.selfSigned.validityHours",
                "tls: { client: { issuer: { selfSigned: { validityHours: 0 } } } }"
            },
            { "spec.backup.target needs one of", "backup: { target: {} }" },
            {
                "spec.backup.target needs one of",
                "backup: { target: { s3: { bucket: backups }, volume: { claimName: backups } } }"
            },
            { "spec.backup.target.s3.bucket", "backup: { target: { s3: { bucket: B } } }" },
            { "spec.backup.target.s3.prefix", "backup: { target: { s3: { bucket: backups, prefix: /orders } } }" },
            { "spec.backup.target.s3.endpoint", "backup: { target: { s3: { bucket: backups, endpoint: minio } } }" },
            {
                "spec.backup.target.s3.credentialsSecretRef.name",
                "backup: { target: { s3: { bucket: backups, credentialsSecretRef: { name: \"\" } } } }"
            },
            { "spec.backup.target.volume.claimName", "backup: { target: { volume: { claimName: \"\" } } }" },
            {
                "spec.backup.encryptionKeySecretRef.key",
                "backup: { target: { volume: { claimName: backups } }, encryptionKeySecretRef: { name: x, key: a/b } }"
            },
            {
                "spec.backup.recoveryPointSeconds is 30",
                "backup: { target: { volume: { claimName: backups } }, recoveryPointSeconds: 30 }"
            },
            {
                "spec.backup.recoveryPointSeconds is 300",
                "backup: { target: { volume: { claimName: backups } }, deltaIntervalSeconds: 180 }"
            },
            {
                "spec.backup.fullIntervalSeconds is 60",
                "backup: { target: { volume: { claimName: backups } }, fullIntervalSeconds: 60,"
                    + " deltaIntervalSeconds: 120 }"
            },
            {
                "spec.backup.retention.minimum",
                "backup: { target: { volume: { claimName: backups } }, retention: { minimum: 0 } }"
            },
            {
                "spec.backup.drill.intervalSeconds",
                "backup: { target: { volume: { claimName: backups } }, drill: { intervalSeconds: 0 } }"
            },
            {
                "spec.backup.resources.requests.memory",
                "backup: { target: { volume: { claimName: backups } }, resources: { requests: { memory: 2Gi },"
                    + " limits: { memory: 1Gi } } }"
            },
            { "spec.backup.scratchSize", "backup: { target: { volume: { claimName: backups } }, scratchSize: 0 }" },
            {
                "spec.backup.target.azure.container",
                "backup: { target: { azure: { container: a--b, credentialsSecretRef: { name: x } } } }"
            },
            { "spec.bootstrap.restore.from needs one of", "bootstrap: { restore: { from: {} } }" },
            {
                "spec.bootstrap.restore has time and revision",
                "bootstrap: { restore: { from: { volume: { claimName: backups } }, revision: 7, time:"
                    + " \"2026-11-27T20:34:00Z\" } }"
            },
            {
                "spec.bootstrap.restore.time",
                "bootstrap: { restore: { from: { volume: { claimName: backups } }, time: yesterday } }"
            },
            {
                "spec.bootstrap.restore.time",
                "bootstrap: { restore: { from: { volume: { claimName: backups } }, time: \"2026-02-31T20:34:00Z\" } }"
            },
            {
                "spec.bootstrap.restore.revision",
                "bootstrap: { restore: { from: { volume: { claimName: backups } }, revision: 0 } }"
            },
            {
                "spec.bootstrap.restore.clusterID",
                "bootstrap: { restore: { from: { volume: { claimName: backups } }, clusterID: Orders } }"
            },
            {
                "spec.bootstrap.restore has none of backupRef, from and snapshot",
                "bootstrap: { restore: { revision: 7 } }"
            },
            {
                "spec.bootstrap.restore has backupRef and from",
                "bootstrap: { restore: { backupRef: { name: nightly }, from: { volume: { claimName: backups } } } }"
            },
            {
                "spec.bootstrap.restore has clusterID beside backupRef",
                "bootstrap: { restore: { backupRef: { name: nightly }, clusterID: cafe } }"
            },
            { "spec.bootstrap.restore.backupRef.name", "bootstrap: { restore: { backupRef: { name: Nightly } } }" },
            { "spec.spread[0].mode", "spread: [{ key: rack, mode: Maybe }]" },
            { "spec.spread[0].key", "spread: [{ key: \"\" }]" },
            { "spec.spread has \"rack\" twice", "spread: [{ key: rack }, { key: rack }]" },
            { "spec.update.order", "update: { order: Random }" },
            { "spec.update.onFailure", "update: { onFailure: Panic }" },
            { "spec.update.soakSeconds", "update: { soakSeconds: -1 }" },
            { "spec.update.memberTimeoutSeconds", "update: { memberTimeoutSeconds: 5 }" },
            { "spec.healing.diskLostAfterSeconds", "healing: { diskLostAfterSeconds: -1 }" },
            { "spec.healing.nodeLostAfterSeconds", "healing: { nodeLostAfterSeconds: 1 }" },
            { "spec.services.client.type", "services: { client: { type: Pigeon } }" },
            {
                "spec.services.client.loadBalancerSourceRanges has \"10.0.0.0\"",
                "services: { client: { type: LoadBalancer, loadBalancerSourceRanges: [10.0.0.0] } }"
            },
            {
                "spec.services.client.loadBalancerSourceRanges goes with",
                "services: { client: { type: NodePort, loadBalancerSourceRanges: [10.0.0.0/8] } }"
            },
            {
                "spec.services.client.loadBalancerClass goes with",
                "services: { client: { loadBalancerClass: example.com/internal } }"
            },
            {
                "spec.services.client.externalTrafficPolicy goes with",
                "services: { client: { externalTrafficPolicy: Local } }"
            },
            { "spec.services.client.ipFamilyPolicy", "services: { client: { ipFamilyPolicy: Both } }" },
            {
                "spec.inheritedMetadata.labels.team is \"my shop!\"",
                "inheritedMetadata: { labels: { team: my shop! } }"
            },
            { "spec.inheritedMetadata.labels has \"my team\"", "inheritedMetadata: { labels: { my team: shop } }" },
            { "spec.inheritedMetadata.annotations has \"a/b/c\"", "inheritedMetadata: { annotations: { a/b/c: x } }" },
            { "spec.services.client.labels.team", "services: { client: { labels: { team: -a } } }" },
            { "spec.services.members.annotations has", "services: { members: { annotations: { A b: x } } }" },
            { "spec.monitoring.labels.release", "monitoring: { labels: { release: a/b } }" },
            { "spec.version is 1.5.0", "{ image: \"a/b:1.4.0\", version: 1.5.0 }" },
            { "spec.monitoring.labels", "monitoring: { labels: { release: prometheus } }" },
            { "spec.monitoring.labels and intervalSeconds", "monitoring: { intervalSeconds: 5 }" },
        };

    [Theory]
    [MemberData(nameof(Wrong))]
    public void A_spec_that_is_wrong_is_refused_with_the_field_and_the_reason(string field, string spec)
    {
        var error = SpecValidation.Check(Read(spec));
        Assert.NotNull(error);
        Assert.StartsWith(field, error, StringComparison.Ordinal);
        Assert.True(error.Length > field.Length + 10, error);
    }

    [Fact]
    public void Several_mistakes_are_told_at_once()
    {
        var error = SpecValidation.Check(
            Read("{ resources: { requests: { cpu: 2 }, limits: { cpu: 1 } }, server: { extraArgs: [--name=a] } }")
        );
        Assert.StartsWith("2 mistakes: (1) spec.resources.requests.cpu (2) is more than", error);
        Assert.Contains("; (2) spec.server.extraArgs has --name", error);
    }

    [Theory]
    [InlineData("{}")]
    [InlineData("server: { heartbeatIntervalMs: 300, electionTimeoutMs: 1500 }")]
    [InlineData("server: { quota: 6Gi }")]
    [InlineData("services: { client: { loadBalancerSourceRanges: [] } }")]
    [InlineData("{ image: \"a/b:1.4.0\", version: 1.4.0 }")]
    [InlineData("{ image: \"host:5000/a/b\", version: 1.4.0 }")]
    [InlineData("server: { autoCompaction: { retainRevisions: 1000 } }")]
    [InlineData(
        "inheritedMetadata: { labels: { example.com/a_B.c: \"\" }, annotations: { Example.com/a: any text! } }"
    )]
    [InlineData("podTemplate: { metadata: { labels: { team: payments } }, spec: { volumes: [{ name: scratch }] } }")]
    public void A_spec_that_is_fine_is_accepted(string spec) => Assert.Null(SpecValidation.Check(Read(spec)));

    [Fact]
    public void The_order_of_added_labels_restarts_nobody()
    {
        Assert.Equal(
            Render("podTemplate: { metadata: { labels: { a: x, b: y } } }"),
            Render("podTemplate: { metadata: { labels: { b: y, a: x } } }")
        );
        Assert.NotEqual(
            Render("podTemplate: { metadata: { labels: { a: x } } }"),
            Render("podTemplate: { metadata: { labels: { a: z } } }")
        );
    }

    [Fact]
    public void An_option_of_the_store_restarts_members() =>
        Assert.NotEqual(Render("{}"), Render("server: { maxTxnOps: 256 }"));

    [Fact]
    public void An_option_of_the_agent_restarts_members_and_what_the_operator_judges_backups_by_does_not()
    {
        const string plain = "backup: { target: { volume: { claimName: backups } } }";
        Assert.NotEqual(Render("{}"), Render(plain));
        Assert.NotEqual(
            Render(plain),
            Render("backup: { target: { volume: { claimName: backups } }, deltaIntervalSeconds: 5 }")
        );
        Assert.Equal(
            Render(plain),
            Render("backup: { target: { volume: { claimName: backups } }, recoveryPointSeconds: 3600 }")
        );
    }

    [Theory]
    [InlineData("orders-1", null)]
    [InlineData("orders-client", null)]
    [InlineData("orders-1-client", "the Service of another cluster's member")]
    [InlineData("orders-peers", "another cluster's headless Service")]
    [InlineData("3d-orders", "must begin with a letter")]
    public void A_name_is_no_other_objects(string name, string? refusal)
    {
        var cluster = Read("{}");
        cluster.Metadata.Name = name;
        Assert.Equal(refusal is null, SpecValidation.Check(cluster) is null);
        Assert.Contains(refusal ?? "", SpecValidation.Check(cluster) ?? "", StringComparison.Ordinal);
        var admission = new CrdAdmission(cel: true).Refusal(name, CrdAdmission.Filled([]), old: null);
        Assert.Equal(refusal is null, admission is null);
        Assert.Contains(refusal ?? "", admission ?? "", StringComparison.Ordinal);
    }

    [Fact]
    public void Going_without_scrape_annotations_restarts_members() =>
        Assert.NotEqual(Render("{}"), Render("monitoring: { mode: None }"));

    [Fact]
    public void What_only_the_operator_reads_restarts_nobody() =>
        Assert.Equal(
            Render("{}"),
            Render(
                "paused: true\n  update: { soakSeconds: 60 }\n  healing: { mode: Manual }\n  services: {"
                    + " client: { type: NodePort } }"
            )
        );

    static string Render(string spec)
    {
        var member = new MemberName("orders", 1);
        var cluster = Read(spec);
        return MemberStatefulSet
            .Build(cluster, member, Ticket.Sealed(member, "shop"), "token", "store:1")
            .Spec.Template.Metadata.Annotations[Annotations.Render];
    }

    static StoreCluster Read(string spec)
    {
        var cluster = Yaml.Read<StoreCluster>(
            "apiVersion: storecluster.io/v1beta1\nkind: StoreCluster\nmetadata:\n  name:"
                + $" orders\nspec:{(spec == "{}" ? " {}" : "\n  " + spec)}\n"
        );
        cluster.Metadata.NamespaceProperty = "shop";
        return cluster;
    }
}
