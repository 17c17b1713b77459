using Google.Protobuf;
using Grpc.Core;

namespace Chaos.Tests;

/// <summary>The clusters at the start of a round.</summary>
/// <param name="Outside">An independent cluster to which tenants move.</param>
sealed record SiteRound(SiteGroup Sites, LoopbackSite Primary, TenantCluster Outside, Random Random)
{
    public static CallOptions Options => new(deadline: DateTime.UtcNow.AddSeconds(30));

    public LoopbackSite Standby => Sites.All.First(site => site != Primary);

    /// <summary>Repeats a request that a disturbance has interrupted, as an administrator would.</summary>
    public static Task<T> RepeatAsync<T>(Func<Task<T>> request, Func<T, bool>? isDone = null) =>
        Wait.ForAsync(request, isDone ?? (_ => true), Wait.DefaultTimeout, "the request succeeds", failure =>
            failure is RpcException
        );

    /// <summary>Returns all keys that a user can read, without requiring the primary.</summary>
    public static Task<RangeResponse> ListAsync(UserClient client, long revision = 0, bool isStale = true) =>
        client
            .Kv.RangeAsync(
                new()
                {
                    Key = ByteString.CopyFrom(0),
                    RangeEnd = ByteString.CopyFrom(0),
                    Revision = revision,
                    Serializable = isStale,
                },
                Options
            )
            .ResponseAsync;

    /// <summary>Returns the acknowledged writes that a serving cluster lacks.</summary>
    public static async Task<List<SiteWrite>> FindMissingAsync(IEnumerable<SiteWrite> writes, UserClient client)
    {
        var found = await RepeatAsync(() => ListAsync(client, isStale: false));
        return
        [
            .. writes
                .Where(write => write.User == client.User)
                .ExceptBy(found.Kvs.Select(pair => pair.Key.ToStringUtf8()), write => write.Key),
        ];
    }
}
