using Operator.Api;
using Operator.Core;
using Operator.Core.Model;
using Operator.Core.Workload;
using Xunit;

namespace Operator.Tests;

public sealed class SpecValidationTests
{
    [Theory]
    [InlineData("spec.tls.extraSANs", "tls: { extraSANs: [\"FD00:0::1\"] }")]
    [InlineData("spec.update.windows[0]", "update: { windows: [{ schedule: 0 0 30 2 *, durationSeconds: 60 }] }")]
    [InlineData(
        "spec.podTemplate",
        "{ resources: { limits: { memory: 1Gi } },"
            + " podTemplate: { spec: { containers: [{ name: store, resources: { limits: { memory: 255Mi } } }] } } }"
    )]
    [InlineData(
        "spec.podTemplate",
        "{ backup: { target: { volume: { claimName: backups } }, unencrypted: true }, podTemplate: { spec: {"
            + " containers: [{ name: backup-agent, resources: { limits: { memory: 64Mi } } }] } } }"
    )]
    public void Errors_that_CEL_cannot_detect_are_reported_with_the_field_path(string field, string spec) =>
        Assert.StartsWith(field, SpecValidation.Check(Planner.Features, Read(spec)), StringComparison.Ordinal);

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
    [InlineData("podTemplate: { spec: { containers: [{ name: store, resources: { limits: { memory: 256Mi } } }] } }")]
    [InlineData("podTemplate: { spec: { containers: [{ name: log, resources: { limits: { memory: 64Mi } } }] } }")]
    public void A_valid_spec_is_accepted(string spec) =>
        Assert.Null(SpecValidation.Check(Planner.Features, Read(spec)));

    [Fact]
    public void Reordering_pod_labels_does_not_restart_members()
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

    [Theory]
    [InlineData("prefix: etcd", "prefix: /etcd/")]
    [InlineData("endpoint: 'https://minio.example'", "endpoint: 'https://minio.example/'")]
    [InlineData("pathStyle: false", "prefix: '', endpoint: '', region: ''")]
    public void Slashes_and_empty_strings_in_a_backup_target_do_not_reach_the_agent(string plain, string written) =>
        Assert.Equal(
            Render($"backup: {{ target: {{ s3: {{ bucket: backups, {plain} }} }} }}"),
            Render($"backup: {{ target: {{ s3: {{ bucket: backups, {written} }} }} }}")
        );

    [Fact]
    public void Changing_a_store_option_restarts_members() =>
        Assert.NotEqual(Render("{}"), Render("server: { maxTxnOps: 256 }"));

    [Fact]
    public void Changing_an_agent_option_restarts_members_but_changing_the_recovery_point_objective_does_not()
    {
        const string plain = "backup: { target: { s3: { bucket: backups } } }";
        Assert.NotEqual(Render("{}"), Render(plain));
        Assert.NotEqual(
            Render(plain),
            Render("backup: { target: { s3: { bucket: backups } }, incrementalIntervalSeconds: 5 }")
        );
        Assert.Equal(
            Render(plain),
            Render("backup: { target: { s3: { bucket: backups } }, recoveryPointSeconds: 3600 }")
        );
    }

    [Fact]
    public void Disabling_scrape_annotations_restarts_members() =>
        Assert.NotEqual(Render("{}"), Render("monitoring: { mode: None }"));

    [Fact]
    public void Changing_a_field_that_only_the_operator_reads_does_not_restart_members() =>
        Assert.Equal(
            Render("{}"),
            Render(
                "paused: true\n  update: { minReadySeconds: 60 }\n  healing: { mode: Manual }\n  services: {"
                    + " client: { type: NodePort } }"
            )
        );

    static string Render(string spec)
    {
        var member = new MemberName("orders", 1);
        var cluster = Read(spec);
        return MemberStatefulSet
            .Build(Planner.Features, cluster, member, BootstrapMode.Existing(member, "shop"), "token", "store:1")
            .Spec.Template.Metadata.Annotations[Annotations.TemplateHash];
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
