using Store.Cli.Invocations;
using Store.Cli.Output;
using Store.Client;
using Store.Protocol.History;

namespace Store.Cli.Keys;

/// <summary>Warns that a standby is behind, because its history would look like that of an idle source.</summary>
static class LagWarning
{
    const long MaxLagMs = 10_000;

    public static async Task PrintAsync(Invocation run)
    {
        if (await ReadAsync(run.Connection.Member) is not { IsCopying: false } standby)
            return;
        if (!standby.IsBlocked && standby.LagMs <= MaxLagMs)
            return;
        var (self, source) = standby.IsShadow ? ("shadow", "etcd") : ("standby", "the primary");
        var since = TimeFormat.Format(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() - standby.LagMs);
        await run.Error.WriteLineAsync(
            $"Warning: this {self} may lack what was written to {source} since {since}; see:"
                + $" {run.Commands.Cluster("standby", "status")}"
        );
    }

    static async Task<StandbyHealth?> ReadAsync(MemberClient member)
    {
        try
        {
            var health = await member.CallAsync(
                (channel, call) => new HistoryService.HistoryServiceClient(channel).HealthAsync(new(), call),
                CancellationToken.None
            );
            return health.Standby;
        }
        catch (ClientException)
        {
            // The command's own request reports the error.
            return null;
        }
    }
}
