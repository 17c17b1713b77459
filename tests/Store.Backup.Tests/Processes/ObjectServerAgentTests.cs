using System.Text.Json;
using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Store.Backup.Tests;

/// <summary>Tests a real agent against a real object storage server with injected failures.</summary>
public abstract class ObjectServerAgentContract : IDisposable
{
    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("agent-objects-");

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private protected abstract Task<IObjectServer> StartAsync();

    [Fact]
    public async Task Network_failures_do_not_block_writes_and_the_agent_catches_up_afterward()
    {
        await using var server = await StartAsync();
        await using var proxy = new UnreliableProxy(server.Url, seed: 1) { FaultRate = 1 };
        long last = 0;
        await using (var cluster = await LoopbackCluster.StartAsync(Product.Store, 1, Cancellation))
        await using (var agent = StartAgent(cluster, server, proxy.Url))
        {
            await agent.WaitAsync(
                "a failure is reported",
                status => status.TryGetProperty("lastFailure", out _),
                Cancellation
            );
            for (var i = 0; i < 200; i++)
                last = await PutAsync(cluster[0], $"{i}");
            proxy.FaultRate = 0.1;
            await agent.WaitForRevisionAsync(last, Cancellation);
        }

        proxy.FaultRate = 0;
        Assert.Equal(("199", last), await ReadRestoredAsync(server, proxy.Url));
    }

    [Fact]
    public async Task Full_storage_and_invalid_credentials_are_reported_with_the_age_of_the_recovery_point()
    {
        await using var server = await StartAsync();
        await using var proxy = await StorageFullProxy.StartAsync(server);
        long last;
        await using (var cluster = await LoopbackCluster.StartAsync(Product.Store, 1, Cancellation))
        await using (var agent = StartAgent(cluster, server, proxy.Url))
        {
            var before = await PutAsync(cluster[0], "before");
            await agent.WaitForRevisionAsync(before, Cancellation);

            proxy.Rejection = server.StorageFullResponse;
            await PutAsync(cluster[0], "while full");
            await AssertFailureReportedAsync(agent, "Full", before);
            proxy.Rejection = null;
            last = await PutAsync(cluster[0], "after space was freed");
            await agent.WaitForRevisionAsync(last, Cancellation);

            server.SetCredentials(valid: false);
            await PutAsync(cluster[0], "while denied");
            await AssertFailureReportedAsync(agent, "Denied", last);
            server.SetCredentials(valid: true);
            last = await PutAsync(cluster[0], "final");
            await agent.WaitForRevisionAsync(last, Cancellation);
        }
        Assert.Equal(("final", last), await ReadRestoredAsync(server, proxy.Url));
    }

    /// <summary>
    /// Waits until the failure is reported in <c>/status</c>, the log and the metrics, and verifies that the recovery
    /// point has not advanced.
    /// </summary>
    static async Task AssertFailureReportedAsync(AgentUnderTest agent, string reason, long recoverable)
    {
        // The agent's log output reaches the test with a delay.
        bool IsLogged(JsonElement failure) =>
            agent
                .Log.Replace("\\u0022", "\"", StringComparison.Ordinal)
                .Contains(failure.GetProperty("message").GetString()!, StringComparison.Ordinal);
        var status = await agent.WaitAsync(
            $"the failure {reason} is reported",
            status =>
                status.TryGetProperty("lastFailure", out var failure)
                && failure.GetProperty("failure").GetString() == reason
                && IsLogged(failure),
            Cancellation
        );
        Assert.Equal(recoverable, status.GetProperty("recoverableRevision").GetInt64());
        var metrics = await agent.GetAsync("/metrics", Cancellation);
        Assert.Contains($"store_backup_failures_total{{reason=\"{reason}\"}}", metrics, StringComparison.Ordinal);
        Assert.Contains("store_backup_recoverable_age_seconds{} ", metrics, StringComparison.Ordinal);
    }

    AgentUnderTest StartAgent(LoopbackCluster cluster, IObjectServer server, Uri endpoint) =>
        new(
            cluster[0].ClientUrl,
            server.LocationFlag,
            Path.Combine(directory.FullName, "scratch"),
            server.Flags(endpoint)
        );

    static async Task<long> PutAsync(MemberProcess member, string value) =>
        (
            await new KV.KVClient(member.Channel).PutAsync(
                new() { Key = ByteString.CopyFromUtf8("key"), Value = ByteString.CopyFromUtf8(value) },
                cancellationToken: Cancellation
            )
        )
            .Header
            .Revision;

    static async Task<(string Value, long Revision)> ReadRestoredAsync(IObjectServer server, Uri endpoint)
    {
        await using var restored = LoopbackCluster.Create(Product.Store, 1);
        (
            await Shell.RunAsync(
                Binaries.Store,
                [
                    "snapshot",
                    "restore",
                    "--location",
                    server.LocationFlag,
                    .. server.Flags(endpoint),
                    "--data-dir",
                    restored[0].DataDirectory,
                    "--name",
                    restored[0].Name,
                    "--initial-cluster",
                    restored.InitialCluster,
                    "--initial-cluster-token",
                    restored.Token,
                    "--initial-advertise-peer-urls",
                    restored[0].PeerUrl,
                ],
                null,
                TimeSpan.FromSeconds(60),
                cancellationToken: Cancellation
            )
        ).Succeeded();
        restored[0].Start();
        await restored[0].WaitUntilReadyAsync(Cancellation);
        var found = await new KV.KVClient(restored[0].Channel).RangeAsync(
            new() { Key = ByteString.CopyFromUtf8("key") },
            cancellationToken: Cancellation
        );
        return (Assert.Single(found.Kvs).Value.ToStringUtf8(), found.Kvs[0].ModRevision);
    }

    public void Dispose()
    {
        directory.Delete(recursive: true);
        GC.SuppressFinalize(this);
    }
}

[Tier2]
public sealed class S3AgentTests : ObjectServerAgentContract
{
    private protected override async Task<IObjectServer> StartAsync() =>
        await S3Server.StartAsync(TestContext.Current.CancellationToken);
}

[Tier2]
public sealed class AzureAgentTests(Azurite azurite) : ObjectServerAgentContract
{
    private protected override async Task<IObjectServer> StartAsync() =>
        await AzureServer.StartAsync(azurite, TestContext.Current.CancellationToken);
}

[Tier2]
public sealed class GcsAgentTests : ObjectServerAgentContract
{
    private protected override async Task<IObjectServer> StartAsync() => await GcsServer.StartAsync();
}
