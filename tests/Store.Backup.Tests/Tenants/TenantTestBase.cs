using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Tenants;
using Xunit;

namespace Store.Backup.Tests;

/// <summary>A three-member cluster with authentication, which the tests of one class share.</summary>
public sealed class TenantClusterFixture : IAsyncLifetime
{
    public const int MaxRequestBytes = 300_000;

    public TenantCluster Cluster { get; private set; } = null!;

    public async ValueTask InitializeAsync() =>
        Cluster = await TenantCluster.StartAsync(
            3,
            tls: false,
            CancellationToken.None,
            $"--max-request-bytes={MaxRequestBytes}"
        );

    public ValueTask DisposeAsync() => Cluster.DisposeAsync();
}

/// <summary>The steps that the tests of restoring, exporting and importing a tenant share.</summary>
public abstract class TenantTestBase(TenantClusterFixture fixture) : IDisposable
{
    static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("tenant-test-");

    protected static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    protected static CallOptions Call => new(deadline: DateTime.UtcNow + Timeout, cancellationToken: Cancellation);

    protected TenantCluster Cluster => fixture.Cluster;

    protected UserClient Root => Cluster.Root;

    public void Dispose()
    {
        directory.Delete(recursive: true);
        GC.SuppressFinalize(this);
    }

    protected static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

    protected static RangeRequest Prefix(string prefix) =>
        prefix.Length == 0
            ? new() { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0) }
            : new() { Key = Bytes(prefix), RangeEnd = Bytes(prefix[..^1] + (char)(prefix[^1] + 1)) };

    /// <summary>Returns each key with its value and lease ID.</summary>
    protected static async Task<List<(string, string, long)>> DumpAsync(KV.KVClient keys, string prefix = "") =>
        [
            .. (await keys.RangeAsync(Prefix(prefix), Call)).Kvs.Select(kv =>
                (kv.Key.ToStringUtf8(), kv.Value.ToStringUtf8(), kv.Lease)
            ),
        ];

    /// <summary>Writes the keys /k/0, /k/1 and so on, and returns the last revision.</summary>
    protected static async Task<long> FillAsync(KV.KVClient keys, int count, string value)
    {
        var revision = 0L;
        foreach (var numbers in Enumerable.Range(0, count).Chunk(125))
        {
            var puts = numbers.Select(n => new RequestOp
            {
                RequestPut = new() { Key = Bytes($"/k/{n}"), Value = Bytes(value) },
            });
            revision = (await keys.TxnAsync(new() { Success = { puts } }, Call)).Header.Revision;
        }
        return revision;
    }

    protected static async Task AssertFailsAsync(StatusCode code, Func<Task> call) =>
        Assert.Equal(code, (await Assert.ThrowsAsync<RpcException>(call)).StatusCode);

    protected string PathOf(string name) => Path.Combine(directory.FullName, name);

    /// <summary>Runs <c>store tenant</c> as root.</summary>
    protected Task<ShellResult> RunAsync(string[] arguments, string? input = null) =>
        Shell.RunAsync(Binaries.Store, ["tenant", .. arguments, .. Root.Flags], null, Timeout, input, Cancellation);

    protected async Task<TenantInfo> GetAsync(string name) =>
        (await Root.Tenants.GetAsync(new() { Name = name }, Call)).Tenant;

    /// <summary>Polls a tenant, also during a leader election.</summary>
    protected Task<TenantInfo> WaitAsync(string name, Func<TenantInfo, bool> condition) =>
        Wait.ForAsync(
            () => GetAsync(name),
            condition,
            Timeout,
            isTransient: failure => failure is RpcException { StatusCode: StatusCode.Unavailable }
        );

    protected async Task<TenantOperation> WaitUntilActiveAsync(string name) =>
        (await WaitAsync(name, tenant => tenant.State == TenantState.Active)).Operation;
}
