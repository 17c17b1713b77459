using System.CommandLine;
using System.Diagnostics;
using Store.Cli.Connections;
using Store.Client;

namespace Store.Cli.LocalConsole;

/// <summary>
/// Keeps a connection on a member that has a leader, or else on one that responds. It checks before a request and never
/// repeats one, because a write that has failed may still have been applied.
/// </summary>
sealed class EndpointFailover : IDisposable
{
    static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    readonly MemberConnection connection;
    readonly MemberClient[] members;
    readonly Lock gate = new();
    Task check = Task.CompletedTask;
    long checkedAt;

    public EndpointFailover(MemberConnection connection, ParseResult parsed, string[] endpoints)
    {
        this.connection = connection;
        var others = endpoints
            .Select(endpoint => ConnectionOptions.Read(parsed, endpoint))
            .Where(options => options.Endpoint != connection.Member.Options.Endpoint)
            .Select(options => new MemberClient(options));
        members = [connection.Member, .. others];
    }

    public Task SelectAsync()
    {
        lock (gate)
        {
            if (members.Length > 1 && check.IsCompleted && Stopwatch.GetElapsedTime(checkedAt) > CheckInterval)
                check = CheckAsync();
            return check;
        }
    }

    public void Dispose()
    {
        foreach (var member in members)
            member.Dispose();
    }

    async Task CheckAsync()
    {
        var current = await connection.Member.ProbeAsync();
        if (current != MemberState.HasLeader)
        {
            var others = members.Where(member => member != connection.Member);
            var probed = await Task.WhenAll(
                others.Select(async member => (Member: member, State: await member.ProbeAsync()))
            );
            if (probed.MinBy(each => each.State) is var best && best.State < current)
                connection.SwitchTo(best.Member);
        }
        checkedAt = Stopwatch.GetTimestamp();
    }
}
