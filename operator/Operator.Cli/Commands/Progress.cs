using System.CommandLine.Parsing;
using System.Diagnostics;
using System.Xml;
using Operator.Api;
using Operator.Cli.Platform;
using Operator.Core.Model;

namespace Operator.Cli.Commands;

/// <summary>The state of a long operation, and how commands wait for its end.</summary>
/// <param name="Conditions">Of the object that is waited for.</param>
sealed record Progress(bool Done, string? Message, IEnumerable<V1Condition>? Conditions = null)
{
    public static readonly Option<bool> Wait = new("--wait")
    {
        Description = "Wait until the operation is complete; --wait=false returns once it is requested",
        DefaultValueFactory = _ => true,
    };

    public static readonly Option<TimeSpan?> Timeout = new("--timeout")
    {
        Description = "How long to wait, such as 90s or 1h30m [default: 1h]",
        CustomParser = ParseDuration,
    };

    static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>Stalled may predate the request that resolves it, and the operator retries a failed step.</summary>
    static readonly TimeSpan StalledGrace = TimeSpan.FromSeconds(10);

    /// <summary>Done when the cluster is Ready for its current spec, and what was requested has happened.</summary>
    public static Progress Of(StoreCluster cluster, string outcome, bool hasHappened = true)
    {
        var current = cluster.Status?.Conditions?.Where(one => one.ObservedGeneration == cluster.Generation()).ToList();
        return Core.Model.Conditions.Find(current, ConditionTypes.Ready) switch
        {
            { Status: "True" } when hasHappened => new(Done: true, outcome),
            // Ready stays True while a request waits, such as for an update window.
            { Status: "True" } => new(Done: false, cluster.Status!.Blocked?.ElementAtOrDefault(0)?.Message, current),
            var ready => new(Done: false, ready?.Message, current),
        };
    }

    /// <summary>Reports the request and, unless --wait=false, waits for its outcome and prints that.</summary>
    public static async Task FollowAsync<T>(Invocation run, T item, string request, Func<T, Progress> check)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        Terminal.Print($"{item.Kind} {item.Name()}: {request}");
        if (run.Parsed.GetValue(Wait))
            Terminal.Print($"{check(await UntilAsync(run, item, check)).Message}");
    }

    /// <summary>Polls the object and prints each new message. Throws when it is stalled, deleted or late.</summary>
    public static async Task<T> UntilAsync<T>(Invocation run, T item, Func<T, Progress> check)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        var (elapsed, stalledFor, shown) = (Stopwatch.StartNew(), Stopwatch.StartNew(), "");
        for (; ; await Task.Delay(Interval, run.Cancellation))
        {
            var (current, error) = await run.Kubectl.FindAsync<T>(item.Name());
            if (error is null && current?.Uid() != item.Uid())
                throw new PluginException($"{item.Kind} {item.Name()} was deleted");
            var progress = current is null ? new Progress(Done: false, error) : check(current);
            if (progress.Done)
                return current!;
            var message = progress.Message ?? "waiting for the operator";
            if (message != shown)
                Terminal.Note($"{elapsed.Elapsed.TotalSeconds, 4:0}s  {shown = message}");
            var stalled = Core.Model.Conditions.Find(progress.Conditions, ConditionTypes.Stalled);
            if (stalled is not { Status: "True" } || stalled.ObservedGeneration != current!.Generation())
                stalledFor.Restart();
            else if (stalledFor.Elapsed >= StalledGrace)
                throw new PluginException($"{item.Kind} {item.Name()} is stalled: {stalled.Message}");
            if (elapsed.Elapsed >= (run.Parsed.GetValue(Timeout) ?? TimeSpan.FromHours(1)))
                throw new PluginException($"timed out waiting for {item.Kind} {item.Name()}: {message}");
        }
    }

    /// <summary>kubectl's 1h30m is the time part of the ISO 8601 duration PT1H30M.</summary>
    static TimeSpan? ParseDuration(ArgumentResult result)
    {
        try
        {
            return XmlConvert.ToTimeSpan($"PT{result.Tokens[0].Value.ToUpperInvariant()}");
        }
        catch (Exception error) when (error is FormatException or OverflowException)
        {
            result.AddError("--timeout must be a duration such as 90s, 10m or 1h30m.");
            return default;
        }
    }
}
