using System.Collections.Concurrent;
using Google.Protobuf;
using Grpc.Core;

namespace Chaos.Tests;

sealed record SiteWrite(string User, string Key, long Revision);

/// <summary>
/// Writes unique keys to every site regardless of its role, so that a second primary would accept some.
/// </summary>
sealed class SiteWrites(IEnumerable<LoopbackSite> sites, IEnumerable<string> users, string prefix)
{
    public const string Tenant = "shop";

    readonly ConcurrentQueue<SiteWrite> acknowledged = [];

    public IReadOnlyCollection<SiteWrite> Acknowledged => acknowledged;

    public Task RunAsync(CancellationToken ended) =>
        Task.WhenAll(sites.SelectMany(_ => users, (site, user) => WriteAsync(site, user, ended)));

    async Task WriteAsync(LoopbackSite site, string user, CancellationToken ended)
    {
        for (var i = 0; !ended.IsCancellationRequested; i++)
        {
            var key = ByteString.CopyFromUtf8($"{prefix}{user}/{site.Name}/{i}");
            // Each write also overwrites or deletes a key that all branches of the history share.
            var shared = ByteString.CopyFromUtf8($"shared/{i % 7}");
            var change =
                i % 3 == 0
                    ? new RequestOp { RequestDeleteRange = new() { Key = shared } }
                    : new RequestOp
                    {
                        RequestPut = new() { Key = shared, Value = key },
                    };
            var request = new TxnRequest
            {
                Success =
                {
                    new RequestOp { RequestPut = new() { Key = key } },
                    change,
                },
            };
            var pauseMs = 20;
            try
            {
                var response = await site.As(user).Kv.TxnAsync(request, SiteRound.Options);
                acknowledged.Enqueue(new SiteWrite(user, key.ToStringUtf8(), response.Header.Revision));
            }
            catch (RpcException)
            {
                pauseMs = 200;
            }
            await Task.Delay(pauseMs, CancellationToken.None);
        }
    }
}
