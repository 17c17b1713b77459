using System.CommandLine.Parsing;
using System.Diagnostics;
using System.Xml;
using Operator.Api;
using Operator.Cli.Platform;
using Operator.Core.Model;

namespace Operator.Cli.Commands;

/// <summary>Describes the progress of a long-running operation and lets commands wait for its completion.</summary>
/// <param name="Conditions">The status conditions of the object that the command waits for.</param>
sealed record OperationProgress(bool Done, string? Message, IEnumerable<V1Condition>? Conditions = null)
{
    public static readonly Option<bool> Wait = new("--wait")
    {
        Description = "Wait for the operation to complete. With --wait=false, return as soon as it has been requested",
        DefaultValueFactory = _ => true,
    };

    public static readonly Option<TimeSpan?> Timeout = new("--timeout")
    {
        Description = "How long to wait, such as 90s or 1h30m [default: 1h]",
        HelpName = "DURATION",
        CustomParser = ParseDuration,
    };

    static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>
    /// How long the Stalled condition must persist before the command fails. The delay is needed because the condition
    /// may be left over from before the request, and because the operator retries failed steps.
    /// </summary>
    static readonly TimeSpan StalledGracePeriod = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Returns the progress of a cluster operation. The operation is done when the cluster is Ready for its current
    /// spec and the requested change has taken effect.
    /// </summary>
    public static OperationProgress Evaluate(StoreCluster cluster, string outcome, bool hasTakenEffect = true)
    {
        var current = cluster.Status?.Conditions?.Where(one => one.ObservedGeneration == cluster.Generation()).ToList();
        return Core.Model.Conditions.Find(current, ConditionTypes.Ready) switch
        {
            { Status: "True" } when hasTakenEffect => new(Done: true, outcome),
            // Ready remains True while a request is blocked, for example until the next update window.
            { Status: "True" } => new(Done: false, cluster.Status!.Blocked?.ElementAtOrDefault(0)?.Message, current),
            var ready => new(Done: false, ready?.Message, current),
        };
    }

    /// <summary>
    /// Prints a description of the request. Unless <c>--wait=false</c> is set, this method also waits for the operation
    /// and prints its outcome.
    /// </summary>
    public static async Task FollowAsync<T>(Invocation run, T item, string request, Func<T, OperationProgress> check)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        Terminal.Print($"{item.Kind} {item.Name()}: {request}");
        if (run.Parsed.GetValue(Wait))
            Terminal.Print($"{check(await WaitUntilDoneAsync(run, item, check)).Message}");
    }

    /// <summary>Polls the object until the operation is done and prints each new status message.</summary>
    /// <exception cref="PluginException">The object is stalled or was deleted, or the timeout expired.</exception>
    public static async Task<T> WaitUntilDoneAsync<T>(Invocation run, T item, Func<T, OperationProgress> check)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        var elapsed = Stopwatch.StartNew();
        var stalledFor = Stopwatch.StartNew();
        var shown = "";
        for (; ; await Task.Delay(Interval, run.Cancellation))
        {
            var (current, error) = await run.Kubectl.FindAsync<T>(item.Name());
            if (error is null && current?.Uid() != item.Uid())
                throw new PluginException($"{item.Kind} {item.Name()} was deleted");
            var progress = current is null ? new OperationProgress(Done: false, error) : check(current);
            if (progress.Done)
                return current!;
            var message = progress.Message ?? "waiting for the operator";
            if (message != shown)
                Terminal.Note($"{elapsed.Elapsed.TotalSeconds, 4:0}s  {shown = message}");
            var stalled = Core.Model.Conditions.Find(progress.Conditions, ConditionTypes.Stalled);
            if (stalled is not { Status: "True" } || stalled.ObservedGeneration != current!.Generation())
                stalledFor.Restart();
            else if (stalledFor.Elapsed >= StalledGracePeriod)
                throw new PluginException($"{item.Kind} {item.Name()} is stalled: {stalled.Message}");
            if (elapsed.Elapsed >= (run.Parsed.GetValue(Timeout) ?? TimeSpan.FromHours(1)))
                throw new PluginException($"timed out waiting for {item.Kind} {item.Name()}: {message}");
        }
    }

    /// <summary>Parses a kubectl duration such as 1h30m as the time part of an ISO 8601 duration (PT1H30M).</summary>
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
