using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;

namespace Kubernetes.Tests;

/// <summary>A client of the StoreTenant "shop" that, like an API server, does not notice new credentials.</summary>
sealed class GuideTenant(string @namespace)
{
    static readonly ByteString Key = ByteString.CopyFromUtf8("key");

    Dictionary<string, string>? credentials;

    /// <summary>Reads the credentials again for the next request.</summary>
    public void Restart() => credentials = null;

    public Task PutAsync(string value) =>
        CallAsync((kv, options) => kv.PutAsync(new() { Key = Key, Value = ByteString.CopyFromUtf8(value) }, options));

    /// <summary>Deletes the key, and returns the revision of the deletion.</summary>
    public async Task<long> DeleteAsync() =>
        (await CallAsync((kv, options) => kv.DeleteRangeAsync(new() { Key = Key }, options))).Header.Revision;

    public async Task<string?> GetAsync() =>
        (await CallAsync((kv, options) => kv.RangeAsync(new() { Key = Key }, options)))
            .Kvs.SingleOrDefault()
            ?.Value.ToStringUtf8();

    /// <summary>Sends one request on a new connection through the tenant's Service.</summary>
    async Task<T> CallAsync<T>(Func<KV.KVClient, CallOptions, AsyncUnaryCall<T>> call)
    {
        var status = await TenantClusterFixture.UntilAsync(
            "storetenants",
            "shop",
            @namespace,
            StoreClusterFixture.Ready
        );
        credentials ??= await TenantClusterFixture.ReadSecretAsync(@namespace, "shop");
        using var channel = await ServiceAddress.ConnectAsync(
            status.GetProperty("endpoints")[0].GetString()!,
            credentials["ca.crt"],
            credentials["tls.crt"],
            credentials["tls.key"]
        );
        return await call(new(channel), new(deadline: DateTime.UtcNow + GuideCluster.Limit));
    }
}
