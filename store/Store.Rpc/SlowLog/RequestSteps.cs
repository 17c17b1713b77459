using System.Diagnostics;
using Store.Node.Replication;
using Store.Telemetry.Logging;

namespace Store.Rpc.SlowLog;

/// <param name="Start">A timestamp.</param>
public readonly record struct RequestStep(string Name, long Start, long End)
{
    public TimeSpan Took => Stopwatch.GetElapsedTime(Start, End);

    public override string ToString() => $"{Name} {GoDuration.Format(Took)}";
}

/// <summary>Where the time of a request went, and what it waits for now.</summary>
public static class RequestSteps
{
    public const string Receiving = "receiving",
        Turn = "waiting for its turn",
        Leader = "waiting for the leader",
        Election = "waiting for an election",
        Disk = "waiting for the disk",
        Requests = "waiting for other requests",
        Members = "waiting for other members",
        Applying = "applying",
        Reading = "reading",
        Clients = "waiting for other clients",
        Working = "working",
        StandingStill = "standing still",
        Sending = "sending";

    /// <summary>In order, without gaps, from the request's start to its end. What took no time is left out.</summary>
    /// <remarks>
    /// A put on a follower, whose disk is slow:
    /// <code>
    /// started    message complete    entry comes back    synced    majority known   applied    answered
    /// |-- receiving --|-- waiting for the leader --|-- the disk --|-- other members --|-- applying --|-- sending --|
    /// </code>
    /// "Working" stands before the leader and behind applying if it took 0.1 ms or more.
    /// </remarks>
    public static IReadOnlyList<RequestStep> Of(RunningRequest request, long end)
    {
        var line = new Line(request, end);
        var begun = request.Begun;
        for (var i = 0; i < begun.Length; i++)
        {
            var next = i + 1 < begun.Length ? begun[i + 1].At : end;
            if (begun[i].Name == Leader)
                line.AddLog(next);
            else
                line.Add(begun[i].Name, next);
        }
        return line.Steps;
    }

    /// <summary>What a request that has no answer yet does or waits for.</summary>
    public static string Now(RunningRequest request, LogTimings clock)
    {
        var step = request.Step;
        if (step != Leader)
            return step;
        var write = request.Write;
        if (write is { Persisted: 0 })
            return Disk;
        if (write is not null && clock.IsCommitted(write))
            return Applying;
        if (clock.Leaderless.IsNow)
            return Election;
        return write is null ? Leader : Members;
    }

    /// <summary>Steps one after the other.</summary>
    sealed class Line(RunningRequest request, long end)
    {
        /// <summary>Nobody looks for the cause of less: it is counted to the step behind it.</summary>
        static readonly long Brief = Stopwatch.Frequency / 10_000;

        readonly List<RequestStep> steps = [];
        long at = request.Started;

        public IReadOnlyList<RequestStep> Steps => steps;

        /// <summary>While this member had no processor, it waited for nothing else.</summary>
        public void Add(string name, long until)
        {
            until = Math.Min(until, end);
            var still = request.Standstill;
            if (still.Began < until && still.Ended > at)
            {
                AddWhole(name, still.Began);
                AddWhole(StandingStill, Math.Min(still.Ended, until));
            }
            AddWhole(name, until);
        }

        void AddWhole(string name, long until)
        {
            if (until <= at || (name is Receiving or Requests or Working && until - at < Brief))
                return;
            if (steps is [.., var last] && last.Name == name)
                steps[^1] = last with { End = until };
            else
                steps.Add(new(name, at, until));
            at = until;
        }

        /// <summary>What goes through the log waits for more than the leader; a read does not.</summary>
        public void AddLog(long until)
        {
            var write = request.Write;
            AddWait(Leader, write is null ? until : Math.Min(write.Logged, until));
            if (write is null)
                return;
            Add(Disk, TimeOr(write.Persisted, until));
            Add(Requests, TimeOr(write.Heard, until));
            AddWait(Members, TimeOr(request.Applying, until));
            Add(Applying, TimeOr(request.Applied, until));
            Add(Working, until);
        }

        /// <summary>While there is no leader nobody waits for anything else.</summary>
        void AddWait(string name, long until)
        {
            var gap = request.Leaderless;
            if (gap.Began < until && gap.Ended > at)
            {
                Add(name, gap.Began);
                Add(Election, Math.Min(gap.Ended, until));
            }
            Add(name, until);
        }

        static long TimeOr(long time, long otherwise) => time == 0 ? otherwise : Math.Min(time, otherwise);
    }
}
