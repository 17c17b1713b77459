using Xunit;

namespace Kubernetes.Tests;

/// <summary>Writes through a StoreTenant's endpoint with the credentials in its Secret.</summary>
sealed class TenantWriter : IAsyncDisposable
{
    /// <summary>Bounds the load at ten writes per second.</summary>
    static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    static readonly TimeSpan WriteTimeout = TimeSpan.FromSeconds(5);

    readonly string @namespace;
    readonly WritingClient client;

    /// <summary>The acknowledged keys that a confirmed restore was allowed to remove.</summary>
    readonly HashSet<string> discarded = new(StringComparer.Ordinal);

    volatile Dictionary<string, string> credentials;

    /// <summary>The number of acknowledged writes that the next restore must keep.</summary>
    int recoveryPoint;

    TenantWriter(string @namespace, string tenant, string endpoint, Dictionary<string, string> credentials)
    {
        this.@namespace = @namespace;
        this.credentials = credentials;
        Tenant = tenant;
        client = new WritingClient(endpoint, Dial, WriteTimeout, Pause);
    }

    public string Tenant { get; }

    public int Acknowledged => client.Acknowledged;

    public static async Task<TenantWriter> StartAsync(string @namespace, string tenant)
    {
        var status = (await Kubectl.ReadAsync("storetenants", tenant, @namespace)).GetProperty("status");
        var endpoint = status.GetProperty("endpoints")[0].GetString()!;
        var credentials = await TenantClusterFixture.ReadSecretAsync(@namespace, tenant);
        return new TenantWriter(@namespace, tenant, endpoint, credentials);
    }

    public async Task ReloadCredentialsAsync() =>
        credentials = await TenantClusterFixture.ReadSecretAsync(@namespace, Tenant);

    public Task WaitForNextWriteAsync() => client.WaitForNextWriteAsync();

    public void MarkRecoveryPoint() => recoveryPoint = client.Acknowledged;

    /// <summary>Accepts the loss of the writes between the recovery point and now.</summary>
    public void DiscardWritesAfterRecoveryPoint() => discarded.UnionWith(client.AcknowledgedKeys.Skip(recoveryPoint));

    /// <summary>Compares values instead of revisions, because a move gives the keys new revisions.</summary>
    public async Task AssertNoWritesLostAsync()
    {
        await client.WaitForNextWriteAsync();
        var required = client.AcknowledgedKeys.Where(key => !discarded.Contains(key)).ToList();
        var found = await client.ReadAllAsync();
        var lost = required.FindAll(key => found.GetValueOrDefault(key)?.Value.ToStringUtf8() != key);
        if (lost.Count > 0)
            Assert.Fail($"Tenant {Tenant} lost {lost.Count} of {required.Count} writes, from {lost[0]} to {lost[^1]}.");
    }

    public ValueTask DisposeAsync() => client.DisposeAsync();

    public override string ToString() =>
        $"{Tenant}: {client.Acknowledged} acknowledged, {discarded.Count} after a recovery point,"
        + $" {client.Failures} failed; last failure: {client.LastFailure}";

    SocketsHttpHandler Dial()
    {
        var secret = credentials;
        return ServiceAddress.Dial(secret["ca.crt"], secret["tls.crt"], secret["tls.key"]);
    }
}
