using System.Security.Cryptography.X509Certificates;
using Xunit;
using static Kubernetes.Tests.StandbyPair;

namespace Kubernetes.Tests;

[Collection<KubernetesInstallation>]
public sealed class KubernetesStandbyCrashTests(ITestOutputHelper output)
{
    const string Namespace = "sites",
        Primary = $"primary.{Namespace}.svc";

    [Fact]
    [Soak(Shard.KubernetesStandby)]
    public async Task An_API_server_survives_a_switchover_and_a_failback_with_an_operator_crash_at_every_write()
    {
        await using var pair = new StandbyPair(Namespace);
        await CreateSitesAsync(pair);
        await RouteAsync(East);
        await StrictNamespace.RelaxAsync(Namespace);
        await using var server = await HostedApiServer.StartAsync(Namespace, $"https://{Primary}:2379", "client");
        await using var crashing = await CrashingOperator.StartAsync();

        await new ControlPlaneLoad(output).RunAsync(server, async () =>
        {
            await PromoteAsync(pair, West, 1);
            await pair.UntilSettledAsync(East, "Standby", 1);
            await PromoteAsync(pair, East, 2);
            // The request for epoch 1 is still in the spec.
            await pair.UntilSettledAsync(West, "Standby", 2);
        });

        output.WriteLine($"killed after:\n{string.Join('\n', crashing.Writes)}");
        Assert.Equal(2, crashing.Writes.Count(write => write == "PromoteStandby"));
    }

    static async Task PromoteAsync(StandbyPair pair, string site, int epoch)
    {
        await pair.PatchAsync(site, $"replication: {{promotion: {{epoch: {epoch}}}}}");
        await pair.UntilAsync(site, "the promotion", status => Has(status, "Primary", epoch));
        await RouteAsync(site);
        await pair.UntilSettledAsync(site, "Primary", epoch);
    }

    /// <summary>Affects only new connections, as a change of a DNS record would.</summary>
    static Task RouteAsync(string site) =>
        Kubectl.ApplyAsync(
            $$"""
            apiVersion: v1
            kind: Service
            metadata: {name: primary, namespace: {{Namespace}} }
            spec: {selector: {storecluster.io/cluster: {{site}} }, ports: [{port: 2379}] }
            """
        );

    /// <summary>Both sites use one client CA. The standby has three members, which join while it follows.</summary>
    static async Task CreateSitesAsync(StandbyPair pair)
    {
        const string Tls = "tls: {client: {issuer: {provided: {memberSecretRef: {name: members}}}}}";
        await pair.PrepareAsync();
        using var ca = new TestCA("sites");
        string[] names =
        [
            Primary,
            .. new[] { East, West }.SelectMany(site =>
                new[] { $"{site}.{Namespace}.svc", $"*.{site}-peers.{Namespace}.svc" }
            ),
        ];
        await CreateSecretAsync("members", ca, ca.Sign("members", hosts: names));
        await CreateSecretAsync("client", ca, ca.SignClient("root"));
        await pair.ApplyAsync(East, $"replicas: 1, {Tls}, replication: {pair.Replication(East, "client")},");
        await pair.ApplyAsync(West, $"replicas: 3, {Tls}, replication: {pair.Replication(West, "client")},");
        await pair.UntilSettledAsync(West, "Standby", 0);
    }

    static async Task CreateSecretAsync(string name, TestCA ca, X509Certificate2 certificate)
    {
        using var files = new CertificateDirectory();
        using (certificate)
            files.Write("tls", certificate);
        var directory = Path.GetDirectoryName(files.Write("ca.crt", ca.Pem));
        await Kubectl.RunAsync("create", "secret", "generic", name, "-n", Namespace, $"--from-file={directory}");
    }
}
