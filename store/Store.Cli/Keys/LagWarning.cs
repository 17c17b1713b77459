using Store.Cli.Invocations;
using Store.Cli.Output;
using Store.Client;
using Store.Protocol.History;
using Topic = Store.Protocol.History.HealthProblem.Types.Topic;

namespace Store.Cli.Keys;

/// <summary>Warns that a standby is behind, because its history would look like that of an idle source.</summary>
static class LagWarning
{
    public static async Task PrintAsync(Invocation run)
    {
        var health = await ReadAsync(run.Connection.Member);
        if (health?.Assessment?.Problems.FirstOrDefault(problem => problem.Topic == Topic.Lag) is { } lag)
            await run.Error.WriteLineAsync($"Warning: {HealthFormat.Line(lag, run.Commands)}");
        // Version 0.1.0 reports its lag, but does not judge it.
        else if (health is { Assessment: null, Standby: { IsCopying: false } standby })
            await run.Error.WriteLineAsync(
                "This member has what was written to its source until"
                    + $" {TimeFormat.Format(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() - standby.LagMs)}."
                    + $" See: {run.Commands.Cluster("standby", "status")}"
            );
    }

    static async Task<HealthResponse?> ReadAsync(MemberClient member)
    {
        try
        {
            return await member.CallAsync(
                (channel, call) => new HistoryService.HistoryServiceClient(channel).HealthAsync(new(), call),
                CancellationToken.None
            );
        }
        catch (ClientException)
        {
            // The command's own request reports the error.
            return null;
        }
    }
}
