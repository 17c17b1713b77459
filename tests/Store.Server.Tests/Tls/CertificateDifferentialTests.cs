using System.Diagnostics;
using Store.Client;
using Store.Tls;
using Xunit;

namespace Store.Server.Tests;

/// <summary>
/// Gives generated certificates to etcd and the store, and requires the same verdict in each role. The reference is
/// always etcdctl connecting to etcd. The store's client is the one that the CLI, the agent, shadows and standbys use.
/// One member runs through all setups, so it must also reload its certificate and its trusted CAs.
/// </summary>
[Tier2]
[AlsoInSoak(Shard.Compatibility)]
public sealed class CertificateDifferentialTests : IDisposable
{
    readonly CertificateDirectory files = new();

    /// <summary>The CA of the ordinary certificate that the side which is not under test presents.</summary>
    readonly TestCA ca = new("ordinary");

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public Task The_store_accepts_the_certificates_that_etcd_accepts() =>
        CompareAsync(Seeds.For(fixedCount: 10, newCount: 0, soakCount: 100), seed =>
        {
            var random = new Random(seed);
            var all = CertificateVariation.All.ToArray();
            random.Shuffle(all);
            // Most variations cause a rejection, which would hide the effect of the other one.
            var first = all.First(variation => variation.Verdict == ValidAs.Both);
            return (new(random, first, all.Last(variation => variation != first)), null);
        });

    [Fact]
    [Soak(Shard.Compatibility)]
    public Task Each_variation_has_the_verdict_of_etcd() =>
        CompareAsync(
            Seeds.AreChosen ? Seeds.For(0, 0, 0) : [.. Enumerable.Range(0, CertificateVariation.All.Count)],
            seed =>
            {
                var variation = CertificateVariation.All[seed % CertificateVariation.All.Count];
                return (new(new Random(seed), variation), variation.Verdict);
            }
        );

    public void Dispose()
    {
        files.Dispose();
        ca.Dispose();
    }

    async Task CompareAsync(IReadOnlyList<int> seeds, Func<int, (CertificateSetup Setup, ValidAs? Verdict)> generate)
    {
        files.Write("ordinary", ca.Sign("ordinary"));
        files.Write("server-ca.crt", ca.Pem);
        Serve("ordinary");
        await using var store = await MemberProcess.StartSingleAsync([
            .. files.Flags("server"),
            $"--trusted-ca-file={files["server-ca.crt"]}",
        ]);
        var differences = new List<string>();
        foreach (var seed in seeds)
        {
            var (setup, verdict) = generate(seed);
            await foreach (var difference in FindDifferencesAsync(setup, verdict, store.ClientPort))
                differences.Add($"{setup}: {difference}\n{Seeds.Replay(seed)}");
        }

        Assert.True(differences.Count == 0, string.Join('\n', differences));
    }

    async IAsyncEnumerable<string> FindDifferencesAsync(CertificateSetup setup, ValidAs? verdict, int store)
    {
        var (chain, key, trust) = setup.Encode();
        files.Write("setup.crt", chain);
        files.Write("setup.key", key);
        files.Write("setup-ca.crt", trust);
        files.Write("server-ca.crt", trust + ca.Pem);
        Client presenting = new("setup", CAFile: null, "127.0.0.1"),
            verifying = new("ordinary", files["setup-ca.crt"], setup.Host);

        await using var cluster = await StartEtcdAsync();
        var etcd = cluster[0].ClientPort;
        var asClient = await EtcdctlConnectsAsync(presenting, etcd);
        var asServer = await EtcdctlConnectsAsync(verifying, etcd);
        if (
            verdict is { } known
            && (known.HasFlag(ValidAs.Client), known.HasFlag(ValidAs.Server)) != (asClient, asServer)
        )
            yield return $"etcd accepts it as a client: {asClient}, and as a server: {asServer}";

        Serve("ordinary");
        if (await EtcdctlConnectsAsync(presenting, store) != asClient)
            yield return $"the member accepts the client: {!asClient}";
        if (await StoreConnectsAsync(verifying, etcd) != asServer)
            yield return $"the client accepts the server: {!asServer}";
        if (
            Record.Exception(() => PemFile.FromText("chain", chain).WithKey(PemFile.FromText("key", key))) is
            { } refusal
        )
        {
            if (!setup.Explains(refusal.Message))
                yield return $"the store does not present it: {refusal}";
            yield break;
        }

        Serve("setup");
        if (await EtcdctlConnectsAsync(verifying, store) != asServer)
            yield return $"etcdctl accepts the member: {!asServer}";
        if (await StoreConnectsAsync(presenting, etcd) != asClient)
            yield return $"etcd accepts the client: {!asClient}";
    }

    void Serve(string name)
    {
        files.Write("server.crt", File.ReadAllText(files[name + ".crt"]));
        files.Write("server.key", File.ReadAllText(files[name + ".key"]));
    }

    async Task<LoopbackCluster> StartEtcdAsync()
    {
        var cluster = LoopbackCluster.Create(Product.Etcd, 1);
        var url = $"https://{cluster[0].Endpoint}";
        cluster[0]
            .Start([
                .. files.Flags("setup"),
                $"--trusted-ca-file={files["server-ca.crt"]}",
                $"--listen-client-urls={url}",
                $"--advertise-client-urls={url}",
                "--enable-grpc-gateway=false",
                "--heartbeat-interval=2",
                "--election-timeout=20",
                "--unsafe-no-fsync",
            ]);
        await cluster[0].WaitForLogAsync("serving client traffic securely");
        return cluster;
    }

    /// <remarks>etcdctl retries until its deadline, so a rejection is taken from the log of its gRPC library.</remarks>
    async Task<bool> EtcdctlConnectsAsync(Client client, int port)
    {
        string[] arguments =
        [
            $"--endpoints=https://{client.Host}:{port}",
            $"--cert={files[client.Name + ".crt"]}",
            $"--key={files[client.Name + ".key"]}",
            client.CAFile is null ? "--insecure-skip-tls-verify" : $"--cacert={client.CAFile}",
            "--debug",
            "--dial-timeout=1m",
            "--command-timeout=1m",
            "get",
            "key",
        ];
        using var etcdctl = new LoggedProcess("etcdctl", new ProcessStartInfo(Binaries.Etcdctl, arguments));
        await Wait.UntilAsync(() => !etcdctl.IsRunning || etcdctl.Log.Split('\n').Any(IsRejection));
        return !etcdctl.IsRunning && etcdctl.ExitCode == 0;

        // A host name can resolve to an address on which the server does not listen.
        static bool IsRejection(string line) =>
            line.Contains("createTransport failed", StringComparison.Ordinal)
            && !line.Contains("while dialing", StringComparison.Ordinal);
    }

    async Task<bool> StoreConnectsAsync(Client client, int port)
    {
        using var member = new MemberClient(
            new MemberOptions(new Uri($"https://{client.Host}:{port}"))
            {
                CertFile = files[client.Name + ".crt"],
                KeyFile = files[client.Name + ".key"],
                CAFile = client.CAFile,
                InsecureSkipVerify = client.CAFile is null,
                DialTimeout = Wait.DefaultTimeout,
            }
        );
        try
        {
            await member.StatusAsync(Token);
            return true;
        }
        catch (ClientException)
        {
            return false;
        }
    }

    /// <param name="Name">The name of its certificate and key files.</param>
    /// <param name="CAFile">The trusted CAs, or <c>null</c> to accept any server.</param>
    sealed record Client(string Name, string? CAFile, string Host);
}
