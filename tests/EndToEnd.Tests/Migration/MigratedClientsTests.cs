using System.Net;
using System.Net.Sockets;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>
/// Follows the migration guide while CoreDNS, with an old etcd client, and Vault, with a new one, keep running with the
/// same endpoints. They may fail only between the switchover and the start of the first member.
/// </summary>
[Soak(Shard.Migration)]
public sealed class MigratedClientsTests(ITestOutputHelper output) : IDisposable
{
    static readonly IPAddress Address = IPAddress.Parse("192.0.2.1");

    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("clients-");
    int rounds;

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task CoreDNS_and_Vault_serve_through_a_migration_and_the_addition_of_two_members()
    {
        var conda = Repository.At(".ci/conda");
        var installed = await Shell.RunAsync(conda, ["coredns", "vault"], null, TimeSpan.FromMinutes(10), null, Token);
        var programs = installed.Succeeded().Output.Trim();
        await using var internet = new CannedServer("403 Forbidden");
        await using var etcd = await LoopbackCluster.StartAsync(Product.Etcd, 3, Token);
        await using var store = LoopbackCluster.Create(Product.Store, 1);
        var endpoints = etcd.Members.Select(member => member.ClientUrl).ToList();
        await CoreDns.RegisterAsync(etcd[0], "shop", Address);
        using var dns = new CoreDns(programs, directory.FullName, endpoints);
        using var vault = new Vault(programs, directory.FullName, endpoints, internet.Url);
        await vault.InitializeAsync();
        await WaitUntilServingAsync(dns, vault);

        await using var migration = new MigrateProcess(etcd[0], store[0], store.Token);
        await ServeDuringAsync(dns, vault, () => migration.WaitForOutputAsync("caught up"));
        await migration.SwitchAsync();
        Assert.True(await migration.WaitForExitAsync() == 0, migration.Output);
        foreach (var member in etcd.Members)
            member.Kill();
        store[0].Start($"--listen-client-urls={store[0].ClientUrl},{etcd[0].ClientUrl}");
        await WaitUntilServingAsync(dns, vault);

        foreach (var replaced in etcd.Members.Skip(1))
            await ServeDuringAsync(dns, vault, () => AddMemberAsync(store, replaced.ClientPort));

        for (var round = 0; round < rounds; round++)
            Assert.Equal(round, await vault.ReadAsync($"round-{round}"));
        Assert.Empty(internet.Requests);
        output.WriteLine($"{rounds} lookups, writes and reads without a failure");
    }

    static async Task AddMemberAsync(LoopbackCluster store, int clientPort)
    {
        var (learner, id) = await LearnerClientTests.StartLearnerAsync(store, clientPort);
        // Only Vault writes, and only the client of CoreDNS is rejected with Unavailable.
        await Wait.UntilAsync(async () => await learner.CountCallsAsync("started", "Put") >= 10);
        await Wait.UntilAsync(async () => await learner.CountCallsAsync("handled", "Range", "Unavailable") >= 10);
        var members = new Cluster.ClusterClient(store[0].Channel);
        await Wait.ForAsync(
            () => members.MemberPromoteAsync(new() { ID = id }, cancellationToken: Token).ResponseAsync,
            _ => true,
            isTransient: failure => failure is RpcException { StatusCode: StatusCode.FailedPrecondition }
        );
        await Wait.UntilAsync(async () => await learner.CountCallsAsync("handled", "Range", "OK") >= 10);
    }

    /// <summary>Requires every request to succeed until the step has completed.</summary>
    async Task ServeDuringAsync(CoreDns dns, Vault vault, Func<Task> step)
    {
        var running = step();
        await Wait.UntilAsync(async () =>
        {
            Assert.Equal(Address, await dns.ResolveAsync("shop"));
            await vault.WriteAsync($"round-{rounds}", rounds);
            Assert.Equal(rounds, await vault.ReadAsync($"round-{rounds}"));
            rounds++;
            return running.IsCompleted;
        });
        await running;
    }

    static Task<IPAddress?> WaitUntilServingAsync(CoreDns dns, Vault vault) =>
        Wait.ForAsync(
            async () =>
            {
                await vault.WriteAsync("probe", 0);
                return await dns.ResolveAsync("shop");
            },
            address => Address.Equals(address),
            isTransient: failure => failure is HttpRequestException or SocketException
        );

    public void Dispose() => directory.Delete(recursive: true);
}
