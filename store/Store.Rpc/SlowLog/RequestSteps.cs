using System.Diagnostics;
using Store.Node.Loop;
using Store.Protocol;

namespace Store.Rpc.SlowLog;

/// <summary>One step in the timeline of a request.</summary>
/// <param name="Start">The <see cref="Stopwatch"/> timestamp at which the step started.</param>
public readonly record struct RequestStep(string Name, long Start, long End)
{
    public TimeSpan Duration => Stopwatch.GetElapsedTime(Start, End);

    public override string ToString() => $"{Name} {GoDuration.Format(Duration)}";
}

/// <summary>
/// Breaks the latency of a request down into steps and determines the current step of a running request.
/// </summary>
public static class RequestSteps
{
    public const string Receiving = "receiving",
        FlowControlWait = "waiting for flow control",
        WaitingForLeader = "waiting for the leader",
        WaitingForElection = "waiting for an election",
        WaitingForDisk = "waiting for the disk",
        WaitingForRequests = "waiting for other requests",
        WaitingForMembers = "waiting for other members",
        Applying = "applying",
        Reading = "reading",
        WaitingForClients = "waiting for other clients",
        Working = "working",
        Paused = "process paused",
        Sending = "sending";

    /// <summary>
    /// Returns the steps of a request in order, covering its whole duration without gaps. Steps with zero duration are
    /// omitted.
    /// </summary>
    /// <remarks>
    /// For example, a put on a follower with a slow disk has these steps:
    /// <code>
    ///   receiving                    until the request message is complete
    ///   waiting for the leader       until the entry is in the local log
    ///   waiting for the disk         until the entry is synced
    ///   waiting for other members    until the entry is committed
    ///   applying                     until the entry is applied
    ///   sending                      until the response is sent
    /// </code>
    /// A "working" step appears before "waiting for the leader" and after "applying" if it took at least 0.1 ms.
    /// </remarks>
    public static IReadOnlyList<RequestStep> Build(RunningRequest request, long end)
    {
        var timeline = new Timeline(request, end);
        var startedSteps = request.Steps;
        for (var i = 0; i < startedSteps.Length; i++)
        {
            var next = i + 1 < startedSteps.Length ? startedSteps[i + 1].Timestamp : end;
            if (startedSteps[i].Name == WaitingForLeader)
                timeline.AddRaftSteps(next);
            else
                timeline.Add(startedSteps[i].Name, next);
        }
        return timeline.Steps;
    }

    /// <summary>Returns the current step of a request that is still in progress.</summary>
    public static string GetCurrentStep(RunningRequest request, LogTimings clock)
    {
        var step = request.Step;
        if (step != WaitingForLeader)
            return step;
        var write = request.Write;
        if (write is { Persisted: 0 })
            return WaitingForDisk;
        if (write is not null && clock.IsCommitted(write))
            return Applying;
        if (clock.Leaderless.IsOngoing)
            return WaitingForElection;
        return write is null ? WaitingForLeader : WaitingForMembers;
    }

    /// <summary>Builds a contiguous sequence of steps.</summary>
    sealed class Timeline(RunningRequest request, long end)
    {
        /// <summary>
        /// The minimum duration of a minor step. A shorter step is not reported, and its time is attributed to the
        /// following step.
        /// </summary>
        static readonly long MinStepTicks = Stopwatch.Frequency / 10_000;

        readonly List<RequestStep> steps = [];
        long position = request.Started;

        public IReadOnlyList<RequestStep> Steps => steps;

        /// <summary>
        /// Adds a step. Any time during which the process was paused is attributed to the pause instead.
        /// </summary>
        public void Add(string name, long until)
        {
            until = Math.Min(until, end);
            var pause = request.Pause;
            if (pause.Start < until && pause.End > position)
            {
                Append(name, pause.Start);
                Append(Paused, Math.Min(pause.End, until));
            }
            Append(name, until);
        }

        void Append(string name, long until)
        {
            if (
                until <= position
                || (name is Receiving or WaitingForRequests or Working && until - position < MinStepTicks)
            )
                return;
            if (steps is [.., var last] && last.Name == name)
                steps[^1] = last with { End = until };
            else
                steps.Add(new(name, position, until));
            position = until;
        }

        /// <summary>
        /// Adds the steps that the request spent waiting for Raft. A read waits only for the leader. A write also waits
        /// for the disk, a quorum, and the apply loop.
        /// </summary>
        public void AddRaftSteps(long until)
        {
            var write = request.Write;
            AddWait(WaitingForLeader, write is null ? until : Math.Min(write.Logged, until));
            if (write is null)
                return;
            Add(WaitingForDisk, TimeOr(write.Persisted, until));
            Add(WaitingForRequests, TimeOr(write.Observed, until));
            AddWait(WaitingForMembers, TimeOr(request.Applying, until));
            Add(Applying, TimeOr(request.Applied, until));
            Add(Working, until);
        }

        /// <summary>
        /// Adds a waiting step. Any time during which the cluster had no leader is attributed to the election instead.
        /// </summary>
        void AddWait(string name, long until)
        {
            var gap = request.Leaderless;
            if (gap.Start < until && gap.End > position)
            {
                Add(name, gap.Start);
                Add(WaitingForElection, Math.Min(gap.End, until));
            }
            Add(name, until);
        }

        static long TimeOr(long time, long otherwise) => time == 0 ? otherwise : Math.Min(time, otherwise);
    }
}
