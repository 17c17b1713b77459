using System.Text.Json.Nodes;
using k8s;
using Operator.Api;
using Operator.Core;
using Operator.Core.Model;
using Operator.Core.Monitoring;
using Operator.Core.Network;
using Operator.Core.Tls;
using Xunit;

namespace Operator.Tests;

/// <summary>Verifies that every spec field changes a generated object, unless it has another kind of effect.</summary>
public sealed class FieldTests
{
    /// <summary>
    /// The fields that do not change a generated object on their own. The tests of their features cover them. An entry
    /// includes the fields below it.
    /// </summary>
    static readonly string[] FieldsWithOtherEffects =
    [
        "spec.paused",
        "spec.replication.promotion",
        "spec.replication.resume",
        "spec.replication.rejoin",
        "spec.shadow.switchOver",
        "spec.shadow.rejoin",
        "spec.suspend",
        "spec.bootstrap.restore.backupRef.name",
        "spec.bootstrap.restore.fromSecond",
        "spec.bootstrap.existingBackups",
        "spec.bootstrap.ignoreVolumesOf",
        "spec.storage.retentionPolicy.whenDeleted",
        "spec.storage.retentionPolicy.whenScaled",
        "spec.storage.releasedVolumes",
        "spec.auth.rootSecretRef.name",
        "spec.auth.rootSecretRef.key",
        "spec.tls.client.issuer.selfSigned.validityHours",
        "spec.tls.client.issuer.selfSigned.caValidityHours",
        "spec.tls.peer.issuer.selfSigned.validityHours",
        "spec.tls.peer.issuer.selfSigned.caValidityHours",
        "spec.tls.client.issuer.provided.operatorSecretRef.name",
        "spec.tls.peer.issuer.provided.operatorSecretRef.name",
        "spec.tls.client.issuer.provided.memberSecretRef.name",
        "spec.tls.peer.issuer.provided.memberSecretRef.name",
        "spec.tls.client.trustBundle",
        "spec.tls.peer.trustBundle",
        "spec.tls.distrustedCAs",
        "spec.tls.extraSANs",
        "spec.tls.rotateCABefore",
        "spec.tls.caOverlapSeconds",
        "spec.backup.unencrypted",
        "spec.backup.recoveryPointSeconds",
        "spec.services.allowUnauthenticated",
        "spec.tenants.allowedNamespaces.names",
        "spec.tenants.allowedNamespaces.selector.matchLabels",
        "spec.tenants.allowedNamespaces.selector.matchExpressions",
        "spec.tenants.moveNamespaces",
        "spec.tenants.maxPerNamespace",
        "spec.tenants.defaultQuota",
        "spec.tenants.maxQuota",
        "spec.tenants.defaultLimits.leases",
        "spec.tenants.defaultLimits.watches",
        "spec.tenants.defaultLimits.connections",
        "spec.tenants.defaultLimits.writeBytesPerSecond",
        "spec.tenants.maxLimits.leases",
        "spec.tenants.maxLimits.watches",
        "spec.tenants.maxLimits.connections",
        "spec.tenants.maxLimits.writeBytesPerSecond",
        "spec.tenants.roleTenants",
        "spec.tenants.dataStoreSecret",
        "spec.disruption.budget",
        "spec.update.featureLevel",
        "spec.update.autoFinalizeAfterSeconds",
        "spec.update.skipImageCheck",
        "spec.update.order",
        "spec.update.windows",
        "spec.update.minReadySeconds",
        "spec.update.memberTimeoutSeconds",
        "spec.update.onFailure",
        "spec.healing.mode",
        "spec.healing.diskLostAfterSeconds",
        "spec.healing.nodeLostAfterSeconds",
        "spec.services.members.type",
        "spec.services.members.annotations",
        "spec.services.members.labels",
        "spec.network.clientNamespaces",
        "spec.network.policy",
        "spec.network.clients",
    ];

    public static TheoryData<string> RenderedFields =>
        [
            .. SpecField
                .Leaves.Select(one => one.Name)
                .Where(name => !FieldsWithOtherEffects.Any(known => IsWithin(name, known))),
        ];

    [Theory]
    [MemberData(nameof(RenderedFields))]
    [Tier2]
    public void A_field_changes_a_generated_object(string name)
    {
        var field = SpecField.All.Single(one => one.Name == name);
        var specs = FieldValues
            .Valid(field.Path[^1], field.Schema)
            .Select(value => field.Set(BaseSpecFor(field), value))
            .ToList();
        if (!IsRequired(field))
            specs.Add(field.Set(specs[0], null));
        var rendered = specs.Select(spec => Render(CrdAdmission.WithDefaults(spec))).Distinct();
        Assert.True(
            rendered.Count() > 1,
            $"{name} does not change any generated object; if it has another effect, test that and add the field to"
                + $" {nameof(FieldsWithOtherEffects)}"
        );
    }

    [Fact]
    public void Every_field_with_another_effect_exists() =>
        Assert.Empty(FieldsWithOtherEffects.Except(SpecField.All.Select(field => field.Name)));

    [Fact]
    public void Certificate_lifetimes_follow_the_spec()
    {
        var spec = KubernetesJson.Deserialize<StoreClusterSpec>(
            """
            {"tls":{
              "client":{"issuer":{"selfSigned":{"validityHours":2,"caValidityHours":9}}},
              "peer":{"issuer":{"selfSigned":{"validityHours":3,"caValidityHours":10}}}
            }}
            """
        );
        Assert.Equal(
            [2, 9, 3, 10],
            TlsSides
                .All.SelectMany(side => new[] { Lifetime.ForLeaf(spec, side), Lifetime.ForCA(spec, side) })
                .Select(lifetime => lifetime.TotalHours)
        );
    }

    [Fact]
    public void The_operator_presents_the_certificate_from_its_own_Secret() =>
        Assert.Equal(
            "b",
            ProvidedCertificates.OperatorSecretName(
                new ProvidedCertificatesSpec
                {
                    Member = new LocalReference { Name = "a" },
                    Operator = new LocalReference { Name = "b" },
                }
            )
        );

    static bool IsWithin(string name, string known) =>
        name == known || name.StartsWith(known + ".", StringComparison.Ordinal);

    static bool IsRequired(SpecField field)
    {
        var parent =
            field.Path.Count == 1
                ? CrdAdmission.Spec
                : SpecField.All.Single(one => one.Path.SequenceEqual(field.Path.SkipLast(1))).Schema;
        // These fields are required by CEL rules, not by the schema.
        return field.Name is "spec.bootstrap.restore.snapshot.url" or "spec.bootstrap.restore.snapshot.path"
            || (parent["required"] as JsonArray)?.Any(name => (string)name! == field.Path[^1]) == true;
    }

    /// <summary>Returns the minimal spec in which the field takes effect.</summary>
    static JsonObject BaseSpecFor(SpecField field)
    {
        var spec = new JsonObject();
        // Add a default backup target, unless the field under test belongs to a target. The kinds of backup target are
        // mutually exclusive.
        if (field.Path[0] == "backup" && field.Path[1] != "target")
            spec["backup"] = JsonNode.Parse("""{"target":{"volume":{"claimName":"backups"}}}""");
        if (field.Name.StartsWith("spec.bootstrap.restore.snapshot.", StringComparison.Ordinal))
            spec["bootstrap"] = JsonNode.Parse(
                field.Path[3] is "from" or "path"
                    ? """{"restore":{"snapshot":{"from":{"volume":{"claimName":"old"}},"path":"etcd.db"}}}"""
                    : """{"restore":{"snapshot":{"url":"https://files.example/old.db"}}}"""
            );
        else if (field.Name.StartsWith("spec.bootstrap.restore.", StringComparison.Ordinal) && field.Path[2] != "from")
            spec["bootstrap"] = JsonNode.Parse("""{"restore":{"from":{"volume":{"claimName":"backups"}}}}""");
        return spec;
    }

    static string Render(JsonObject spec)
    {
        var cluster = new StoreCluster
        {
            Metadata = new()
            {
                Name = "orders",
                NamespaceProperty = "shop",
                Uid = "1",
            },
            Spec = KubernetesJson.Deserialize<StoreClusterSpec>(spec.ToJsonString()),
        };
        return string.Join(
            '\n',
            GoldenTests
                .Objects(cluster)
                .Append(
                    MemberNetworkPolicy.Build(
                        new ClusterView
                        {
                            Cluster = cluster,
                            Features = Planner.Features,
                            Rules = RuleList.All,
                            ObservedAt = World.Now,
                            DefaultImage = World.Image,
                        },
                        new NetworkPolicyPeers("operators", [])
                    )
                )
                .Append(MemberMonitor.Build(cluster))
                .Concat(
                    TlsSides
                        .All.Where(side => cluster.Spec.Issuer(side).CertManager is not null)
                        .Select(side =>
                            ManagedCertificates.Build(
                                cluster,
                                new DesiredCertificate(side, "a", "a", ["a"], Member: null)
                            )
                        )
                )
                .Select(item => KubernetesJson.Serialize(item))
        );
    }
}
