using System.Buffers;
using System.Diagnostics;
using Google.Protobuf;
using Microsoft.Extensions.Time.Testing;
using Store.Api.Kv;
using Store.Node.Clocks;
using Store.Node.Loop;
using Store.Protocol.Etcdserverpb;
using Store.Raft.Log;
using Store.Rpc.SlowLog;
using Xunit;

namespace Store.Server.Tests;

public sealed class RequestStepTests
{
    static readonly long Millisecond = Stopwatch.Frequency / 1_000;

    [Fact]
    public void The_steps_of_a_put_add_up_to_its_total_duration()
    {
        var request = Proposed();
        (request.Write, request.Applying, request.Applied) = (Logged(At(10), persisted: At(60)), At(65), At(66));
        request.Enter(RequestSteps.Sending, At(67));
        Assert.Equal(
            [
                "waiting for the leader 10ms",
                "waiting for the disk 50ms",
                "waiting for other members 5ms",
                "applying 1ms",
                "working 1ms",
                "sending 13ms",
            ],
            Steps(request, At(80))
        );
    }

    /// <summary>The disk is fast, but the replica thread spends 300 ms applying another request.</summary>
    [Fact]
    public void A_put_delayed_by_a_large_transaction_reports_waiting_for_other_requests()
    {
        var request = Proposed();
        var write = Logged(At(0), persisted: At(2));
        write.Observed = At(302);
        (request.Write, request.Applying, request.Applied) = (write, At(302), At(303));
        Assert.Equal(
            ["waiting for the disk 2ms", "waiting for other requests 300ms", "applying 1ms"],
            Steps(request, At(303))
        );
    }

    [Fact]
    public void A_read_that_was_queued_reports_waiting_for_flow_control()
    {
        var request = new RunningRequests().Enter("/etcdserverpb.KV/Range", Rpc.FlowControl.Client.Anonymous, At(0));
        request.Enter(RequestSteps.FlowControlWait, At(0));
        request.Enter(RequestSteps.WaitingForLeader, At(300));
        request.Enter(RequestSteps.Reading, At(301));
        request.Enter(RequestSteps.Sending, At(302));
        Assert.Equal(
            ["waiting for flow control 300ms", "waiting for the leader 1ms", "reading 1ms"],
            Steps(request, At(302))
        );
    }

    [Fact]
    public void Time_spent_on_a_slowly_arriving_message_is_reported_as_receiving()
    {
        var request = new RunningRequests().Enter("/etcdserverpb.KV/Txn", Rpc.FlowControl.Client.Anonymous, At(0));
        Assert.Equal(RequestSteps.Receiving, request.Step);
        request.Enter(RequestSteps.Working, At(5_000));
        request.Enter(RequestSteps.WaitingForLeader, At(5_000));
        Assert.Equal(["receiving 5s", "waiting for the leader 1ms"], Steps(request, At(5_001)));
    }

    /// <summary>The leader accepted the put, then lost contact with the other members and stepped down.</summary>
    [Fact]
    public void A_put_waits_for_an_election_while_there_is_no_leader()
    {
        var request = Proposed();
        (request.Write, request.Applying, request.Applied) = (Logged(At(1), persisted: At(3)), At(4_500), At(4_501));
        request.Leaderless = new(At(1_000), At(4_400));
        Assert.Equal(
            [
                "waiting for the leader 1ms",
                "waiting for the disk 2ms",
                "waiting for other members 997ms",
                "waiting for an election 3.4s",
                "waiting for other members 100ms",
                "applying 1ms",
            ],
            Steps(request, At(4_501))
        );
    }

    /// <summary>
    /// When the process is suspended or throttled by its CPU limit, the delay is not caused by the disk or by another
    /// member.
    /// </summary>
    [Fact]
    public void Time_during_a_process_pause_is_not_attributed_to_any_other_step()
    {
        var request = Proposed();
        (request.Write, request.Applying, request.Applied) = (
            Logged(At(10), persisted: At(1_300)),
            At(1_301),
            At(1_301)
        );
        request.Pause = new(At(5), At(1_200));
        Assert.Equal(
            [
                "waiting for the leader 5ms",
                "process paused 1.195s",
                "waiting for the disk 100ms",
                "waiting for other members 1ms",
            ],
            Steps(request, At(1_301))
        );
    }

    [Fact]
    public void Late_checks_reveal_a_process_pause()
    {
        var time = new FakeTimeProvider();
        var detector = new PauseDetector(time, TimeSpan.FromMilliseconds(100));
        time.Advance(TimeSpan.FromMilliseconds(100));
        detector.Check();
        Assert.Equal(TimeInterval.None, detector.LongestSince(0));
        // Simulate the state after SIGCONT, when the clock has advanced but the next check has not run yet.
        time.Advance(TimeSpan.FromMilliseconds(1_400));
        var gap = detector.LongestSince(0);
        Assert.Equal(TimeSpan.FromMilliseconds(1_300), time.GetElapsedTime(gap.Start, gap.End));
        // A short pause that immediately follows a long pause must not replace the long pause in the report.
        time.Advance(TimeSpan.FromMilliseconds(300));
        Assert.Equal(gap, detector.LongestSince(0));
        // The long pause must not hide the short one from a request that started between them.
        var later = detector.LongestSince(gap.End);
        Assert.Equal(TimeSpan.FromMilliseconds(200), time.GetElapsedTime(later.Start, later.End));
    }

    [Fact]
    public void A_put_that_failed_without_a_leader_reports_waiting_for_an_election()
    {
        var request = Proposed();
        request.Enter(RequestSteps.Sending, At(3_000));
        request.Leaderless = new(At(-9_000), TimeInterval.Ongoing);
        Assert.Equal(["waiting for an election 3s"], Steps(request, At(3_000)));
    }

    [Fact]
    public void An_in_flight_put_reports_its_current_step()
    {
        var clock = new LogTimings(TimeProvider.System);
        var request = Proposed();
        Assert.Equal(RequestSteps.WaitingForElection, RequestSteps.GetCurrentStep(request, clock));
        clock.LeaderChanged(hasLeader: true);
        Assert.Equal(RequestSteps.WaitingForLeader, RequestSteps.GetCurrentStep(request, clock));

        request.Write = clock.RecordWrite(new(7, null, [new(new(1), new(5), EntryKind.Normal, default)], null));
        Assert.Equal(RequestSteps.WaitingForDisk, RequestSteps.GetCurrentStep(request, clock));
        Assert.True(clock.DiskWait > TimeSpan.Zero);
        clock.Advance(commit: new(4), [new(7, Ended: 1)]);
        Assert.Equal(1, request.Write!.Persisted);
        Assert.Equal(RequestSteps.WaitingForMembers, RequestSteps.GetCurrentStep(request, clock));
        Assert.Equal(TimeSpan.Zero, clock.DiskWait);
        clock.LeaderChanged(hasLeader: false);
        Assert.Equal(RequestSteps.WaitingForElection, RequestSteps.GetCurrentStep(request, clock));
        clock.Advance(commit: new(5), []);
        Assert.Equal(RequestSteps.Applying, RequestSteps.GetCurrentStep(request, clock));
        request.Enter(RequestSteps.Sending);
        Assert.Equal(RequestSteps.Sending, RequestSteps.GetCurrentStep(request, clock));
    }

    [Fact]
    public async Task A_request_returns_to_its_previous_step_after_a_flow_control_wait()
    {
        var request = Proposed();
        request.Enter(RequestSteps.Reading);
        var permit = new TaskCompletionSource<int>();
        var waiting = request.RecordWaitAsync<int>(new(permit.Task));
        Assert.Equal(RequestSteps.FlowControlWait, request.Step);
        permit.SetResult(3);
        Assert.Equal(3, await waiting);
        Assert.Equal(RequestSteps.Reading, request.Step);
    }

    public static TheoryData<string, string, IMessage> Requests =>
        new()
        {
            {
                "/a",
                "KV/Put",
                new PutRequest { Key = ByteString.CopyFromUtf8("/a"), Value = ByteString.CopyFromUtf8("v") }
            },
            {
                "a\\x00b",
                "KV/Range",
                new RangeRequest { Key = ByteString.CopyFrom("a\0b"u8) }
            },
            {
                new string('k', 93) + "...",
                "KV/DeleteRange",
                new DeleteRangeRequest { Key = ByteString.CopyFromUtf8(new('k', 500)) }
            },
            {
                "/registry/x",
                "KV/Txn",
                new TxnRequest
                {
                    Compare =
                    {
                        new Compare { Key = ByteString.CopyFromUtf8("/registry/x"), ModRevision = 5 },
                    },
                }
            },
            {
                "/first",
                "KV/Txn",
                new TxnRequest { Success = { Put("/first", 1_000), Put("/second", 1_000) } }
            },
            {
                "/else",
                "KV/Txn",
                new TxnRequest
                {
                    Failure =
                    {
                        new RequestOp { RequestDeleteRange = new() { Key = ByteString.CopyFromUtf8("/else") } },
                    },
                }
            },
            {
                "/within",
                "KV/Txn",
                new TxnRequest
                {
                    Success = { new RequestOp { RequestTxn = new() { Success = { Put("/within", 1) } } } },
                }
            },
            { "", "KV/Txn", new TxnRequest() },
            { "", "Maintenance/Status", new StatusRequest() },
        };

    [Theory]
    [MemberData(nameof(Requests), DisableDiscoveryEnumeration = true)]
    public void A_request_is_identified_by_its_first_key(string key, string method, IMessage message) =>
        Assert.Equal(key, Request("/etcdserverpb." + method, message).Key);

    /// <summary>Kestrel's pipe delivers a long message in segments, and the first segment may be short.</summary>
    [Fact]
    public void The_key_is_found_in_a_message_that_spans_several_segments()
    {
        var message = new PutRequest { Key = ByteString.CopyFromUtf8("/pieces") }.ToByteArray();
        var first = new Segment(message.AsMemory(0, 3), null);
        var last = new Segment(message.AsMemory(3), first);
        var request = new RunningRequests().Enter(
            "/etcdserverpb.KV/Put",
            Rpc.FlowControl.Client.Anonymous,
            At(0),
            RequestKey.FromFirstField
        );
        request.RecordMessage(new(first, 0, last, last.Memory.Length));
        Assert.Equal("/pieces", request.Key);
    }

    sealed class Segment : ReadOnlySequenceSegment<byte>
    {
        public Segment(ReadOnlyMemory<byte> memory, Segment? before)
        {
            Memory = memory;
            if (before is null)
                return;
            RunningIndex = before.RunningIndex + before.Memory.Length;
            before.Next = this;
        }
    }

    static RequestOp Put(string key, int bytes) =>
        new()
        {
            RequestPut = new() { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFrom(new byte[bytes]) },
        };

    [Fact]
    public void Every_step_is_documented_in_the_troubleshooting_guide()
    {
        var page = File.ReadAllText(Path.Combine(Repository.Root, "store/docs/troubleshooting.md"));
        var steps = typeof(RequestSteps).GetFields().Select(field => (string)field.GetRawConstantValue()!).ToList();
        Assert.NotEmpty(steps);
        Assert.All(steps, step => Assert.Contains($"\n| {step} |", page, StringComparison.Ordinal));
    }

    static long At(int milliseconds) => 100_000 * Millisecond + milliseconds * Millisecond;

    static IEnumerable<string> Steps(RunningRequest request, long end) =>
        RequestSteps.Build(request, end).Select(step => step.ToString());

    static LogWrite Logged(long at, long persisted) =>
        new(new(5), 7, at) { Persisted = persisted, Observed = persisted };

    /// <summary>Returns a put that was received and passed to the replica loop without delay.</summary>
    static RunningRequest Proposed()
    {
        var request = new RunningRequests().Enter(
            "/etcdserverpb.KV/Put",
            Rpc.FlowControl.Client.Anonymous,
            At(0),
            RequestKey.FromFirstField
        );
        request.Enter(RequestSteps.WaitingForLeader, At(0));
        return request;
    }

    static RunningRequest Request(string path, IMessage message)
    {
        var request = new RunningRequests().Enter(
            path,
            Rpc.FlowControl.Client.Anonymous,
            At(0),
            MethodRows.Table.Find(path)!.SlowLogKey
        );
        request.RecordMessage(new(message.ToByteArray()));
        return request;
    }
}
