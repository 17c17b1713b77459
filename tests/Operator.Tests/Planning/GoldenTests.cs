using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Controller.Crds;
using Operator.Core;
using Operator.Core.Auth;
using Operator.Core.Backup;
using Operator.Core.Membership;
using Operator.Core.Model;
using Operator.Core.Network;
using Operator.Core.Tls;
using Operator.Core.Workload;
using Xunit;

namespace Operator.Tests;

/// <summary>
/// Compares the manifests generated for a StoreCluster with golden files. After an intended change, run
/// <c>UPDATE_GOLDEN=1 dotnet run --project tests/Operator.Tests</c> and review the diff.
/// </summary>
public sealed class GoldenTests
{
    [Theory]
    [InlineData("plain")]
    [InlineData("everything")]
    [InlineData("tls")]
    [InlineData("backup")]
    [InlineData("tls-secrets")]
    [InlineData("tls-cert-manager")]
    [InlineData("restore")]
    [InlineData("shadow")]
    public void Generated_manifests_match_the_golden_files(string directory)
    {
        var path = Repository.At("tests", "Operator.Tests", "Golden", directory);
        var cluster = Yaml.Read<StoreCluster>(File.ReadAllText(Path.Combine(path, "storecluster.yaml")));
        cluster.Metadata.NamespaceProperty = "shop";
        cluster.Metadata.Uid = "00000000-0000-0000-0000-000000000001";
        Assert.Null(SpecValidation.Check(Planner.Features, cluster));
        var rendered = string.Join(
            "---\n",
            Objects(cluster).Select(item => YamlText.Write(JsonNode.Parse(KubernetesJson.Serialize(item))!))
        );
        var golden = Path.Combine(path, "manifests.yaml");
        if (Environment.GetEnvironmentVariable("UPDATE_GOLDEN") == "1")
            File.WriteAllText(golden, rendered);
        Assert.Equal(File.ReadAllText(golden), rendered);
        // Only built-in Kubernetes kinds can be parsed strictly.
        var known = rendered
            .Split("---\n")
            .Where(manifest => !manifest.StartsWith("apiVersion: cert-manager.io", StringComparison.Ordinal))
            .ToList();
        Assert.Equal(
            5
                + (AgentPlacement.IsSeparate(cluster) ? 1 : 0)
                + (cluster.Spec.IsAuthRequested ? 1 : 0)
                + (cluster.Spec is { IsAuthRequested: true, Backup: not null } ? 1 : 0)
                + (cluster.Spec.Issuer(TlsSide.Client) is { IsSelfSigned: true } ? 2 : 0),
            KubernetesYaml.LoadAllFromString(string.Join("---\n", known), strict: true).Count
        );
    }

    /// <summary>
    /// Returns all objects created for a two-member cluster in which the first member bootstraps and the second joins.
    /// </summary>
    internal static IEnumerable<IKubernetesObject<V1ObjectMeta>> Objects(StoreCluster cluster)
    {
        var image = StoreImage.Resolve(cluster.Spec, "registry.example/store:1.0");
        var (first, second) = (new MemberName(cluster.Metadata.Name, 1), new MemberName(cluster.Metadata.Name, 2));
        var both = new MemberList(
            "cafe",
            [CreateListedMember(first, started: true), CreateListedMember(second, started: false)]
        );
        yield return PeerService.Build(cluster);
        yield return ClientService.Build(cluster);
        yield return DisruptionBudget.Build(cluster, voters: 1);
        if (cluster.Spec.IsAuthRequested)
            yield return SystemUser.Operator.Build(cluster, "thrown", "setup");
        if (cluster.Spec is { IsAuthRequested: true, Backup: not null })
            yield return SystemUser.Agents.Build(cluster, "thrown", "setup");
        yield return MemberStatefulSet.Build(
            Planner.Features,
            cluster,
            first,
            BootstrapMode.Seed(first, "shop"),
            "token",
            image
        );
        yield return MemberStatefulSet.Build(
            Planner.Features,
            cluster,
            second,
            BootstrapMode.Join(both, "shop"),
            "token",
            image
        );
        if (AgentPlacement.IsSeparate(cluster))
            yield return AgentStatefulSet.Build(Planner.Features, cluster, first, image);
        foreach (
            var wanted in DesiredCertificate
                .All(
                    Planner.Diagnose(
                        new ClusterView
                        {
                            Cluster = cluster,
                            Features = Planner.Features,
                            Rules = RuleList.All,
                            ObservedAt = World.Now,
                            DefaultImage = image,
                            Membership = both,
                            Platform = new PlatformPolicy { DnsSuffixes = ["store.example", "192.0.2.7"] },
                        }
                    ),
                    TlsSide.Client
                )
                .Where(_ => cluster.Spec.Issuer(TlsSide.Client).CertManager is not null)
        )
            yield return ManagedCertificates.Build(cluster, wanted);
        if (cluster.Spec.Issuer(TlsSide.Client) is not { IsSelfSigned: true })
            yield break;
        // Only the structure of the Secrets is compared, because real keys and certificates differ on every run.
        yield return new CertificateAuthority(Certificate("current"), Certificate("next"), Previous: null).Secret(
            cluster,
            TlsSide.Client,
            version: null
        );
        yield return CertificateSecret.ForLeaf(
            cluster,
            SecretNames.Member(first, TlsSide.Client),
            "certificate",
            "key",
            "ca-bundle",
            World.Now
        );
    }

    static Certificate Certificate(string text) => new(text, $"{text}'s key", "1", World.Now, World.Now, "", "", []);

    static ListedMember CreateListedMember(MemberName name, bool started) =>
        new(name, (ulong)name.Number, [name.PeerUrl("shop")], Learner: !started, started);
}
