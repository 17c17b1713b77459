using System.Buffers;
using System.Diagnostics;
using Google.Protobuf;
using LocalCluster;
using Microsoft.Extensions.Time.Testing;
using Store.Api.Kv;
using Store.Node.Clocks;
using Store.Node.Replication;
using Store.Protocol.Etcdserverpb;
using Store.Raft;
using Store.Rpc.FlowControl;
using Store.Rpc.SlowLog;
using Xunit;

namespace Store.Server.Tests;

public sealed class RequestStepTests
{
    static readonly long Millisecond = Stopwatch.Frequency / 1_000;

    [Fact]
    public void The_steps_of_a_put_add_up_to_its_time()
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

    /// <summary>The disk is quick, and the replica's thread applies something else for 300 ms.</summary>
    [Fact]
    public void A_put_beside_a_large_transaction_waits_for_that_and_not_for_the_disk()
    {
        var request = Proposed();
        var write = Logged(At(0), persisted: At(2));
        write.Heard = At(302);
        (request.Write, request.Applying, request.Applied) = (write, At(302), At(303));
        Assert.Equal(
            ["waiting for the disk 2ms", "waiting for other requests 300ms", "applying 1ms"],
            Steps(request, At(303))
        );
    }

    [Fact]
    public void A_read_that_had_to_wait_for_its_turn_says_so()
    {
        var request = new RunningRequests().Enter("/etcdserverpb.KV/Range", Client.Anonymous, At(0));
        request.Enter(RequestSteps.Turn, At(0));
        request.Enter(RequestSteps.Leader, At(300));
        request.Enter(RequestSteps.Reading, At(301));
        request.Enter(RequestSteps.Sending, At(302));
        Assert.Equal(
            ["waiting for its turn 300ms", "waiting for the leader 1ms", "reading 1ms"],
            Steps(request, At(302))
        );
    }

    [Fact]
    public void A_message_that_comes_slowly_keeps_nobody_else_waiting()
    {
        var request = new RunningRequests().Enter("/etcdserverpb.KV/Txn", Client.Anonymous, At(0));
        Assert.Equal(RequestSteps.Receiving, request.Step);
        request.Enter(RequestSteps.Working, At(5_000));
        request.Enter(RequestSteps.Leader, At(5_000));
        Assert.Equal(["receiving 5s", "waiting for the leader 1ms"], Steps(request, At(5_001)));
    }

    /// <summary>The leader took the put in, lost the others, and with them the lead.</summary>
    [Fact]
    public void Without_a_leader_a_put_waits_for_an_election()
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

    /// <summary>Somebody stops the process, or its CPU limit is used up: no disk and no member is to blame.</summary>
    [Fact]
    public void What_waits_while_the_member_has_no_processor_waits_for_nobody_else()
    {
        var request = Proposed();
        (request.Write, request.Applying, request.Applied) = (
            Logged(At(10), persisted: At(1_300)),
            At(1_301),
            At(1_301)
        );
        request.Standstill = new(At(5), At(1_200));
        Assert.Equal(
            [
                "waiting for the leader 5ms",
                "standing still 1.195s",
                "waiting for the disk 100ms",
                "waiting for other members 1ms",
            ],
            Steps(request, At(1_301))
        );
    }

    [Fact]
    public void Late_timers_tell_that_the_member_had_no_processor()
    {
        var time = new FakeTimeProvider();
        using var standstill = new PauseDetector(time, TimeSpan.FromMilliseconds(100));
        time.Advance(TimeSpan.FromMilliseconds(100));
        Assert.Equal(TimeInterval.None, standstill.Last);
        // As after SIGCONT: the clock has gone on, and the timer has not fired.
        time.AutoAdvanceAmount = TimeSpan.FromMilliseconds(1_400);
        var gap = standstill.Last;
        Assert.Equal(TimeSpan.FromMilliseconds(1_300), time.GetElapsedTime(gap.Began, gap.Ended));
        // A short one right behind it does not hide it.
        time.AutoAdvanceAmount = TimeSpan.FromMilliseconds(300);
        var longest = standstill.Last;
        Assert.Equal(longest, standstill.Last);
    }

    [Fact]
    public void A_put_that_failed_for_want_of_a_leader_says_what_it_waited_for()
    {
        var request = Proposed();
        request.Enter(RequestSteps.Sending, At(3_000));
        request.Leaderless = new(At(-9_000), TimeInterval.Lasts);
        Assert.Equal(["waiting for an election 3s"], Steps(request, At(3_000)));
    }

    [Fact]
    public void A_running_put_tells_how_far_it_has_come()
    {
        var clock = new LogTimings(TimeProvider.System);
        var request = Proposed();
        Assert.Equal(RequestSteps.Election, RequestSteps.Now(request, clock));
        clock.LeaderChanged(hasLeader: true);
        Assert.Equal(RequestSteps.Leader, RequestSteps.Now(request, clock));

        request.Write = clock.Logged(new(7, null, [new(new(1), new(5), EntryKind.Normal, default)], null));
        Assert.Equal(RequestSteps.Disk, RequestSteps.Now(request, clock));
        Assert.True(clock.DiskWait > TimeSpan.Zero);
        clock.Advance(commit: new(4), [new(7, Ended: 1)]);
        Assert.Equal(1, request.Write!.Persisted);
        Assert.Equal(RequestSteps.Members, RequestSteps.Now(request, clock));
        Assert.Equal(TimeSpan.Zero, clock.DiskWait);
        clock.LeaderChanged(hasLeader: false);
        Assert.Equal(RequestSteps.Election, RequestSteps.Now(request, clock));
        clock.Advance(commit: new(5), []);
        Assert.Equal(RequestSteps.Applying, RequestSteps.Now(request, clock));
        request.Enter(RequestSteps.Sending);
        Assert.Equal(RequestSteps.Sending, RequestSteps.Now(request, clock));
    }

    [Fact]
    public async Task A_request_goes_on_where_it_was_after_it_has_had_to_wait_for_its_turn()
    {
        var request = Proposed();
        request.Enter(RequestSteps.Reading);
        var turn = new TaskCompletionSource<int>();
        var waiting = request.RecordWaitAsync<int>(new(turn.Task));
        Assert.Equal(RequestSteps.Turn, request.Step);
        turn.SetResult(3);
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
    public void A_request_is_told_by_its_first_key(string key, string method, IMessage message) =>
        Assert.Equal(key, Request("/etcdserverpb." + method, message).Key);

    /// <summary>Kestrel's pipe hands a long message out in pieces, of which the first may be short.</summary>
    [Fact]
    public void The_key_is_found_in_a_message_that_came_in_pieces()
    {
        var message = new PutRequest { Key = ByteString.CopyFromUtf8("/pieces") }.ToByteArray();
        var first = new Piece(message.AsMemory(0, 3), null);
        var last = new Piece(message.AsMemory(3), first);
        var request = new RunningRequests().Enter(
            "/etcdserverpb.KV/Put",
            Client.Anonymous,
            At(0),
            RequestKey.OfFirstField
        );
        request.Take(new(first, 0, last, last.Memory.Length));
        Assert.Equal("/pieces", request.Key);
    }

    sealed class Piece : ReadOnlySequenceSegment<byte>
    {
        public Piece(ReadOnlyMemory<byte> memory, Piece? before)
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
    public void Each_step_stands_in_the_page_that_leads_to_its_cause()
    {
        var page = File.ReadAllText(Path.Combine(Binaries.RepositoryRoot, "store/docs/slow-writes.md"));
        var steps = typeof(RequestSteps).GetFields().Select(field => (string)field.GetRawConstantValue()!).ToList();
        Assert.NotEmpty(steps);
        Assert.All(steps, step => Assert.Contains($"\n| {step} |", page, StringComparison.Ordinal));
    }

    static long At(int milliseconds) => 100_000 * Millisecond + milliseconds * Millisecond;

    static IEnumerable<string> Steps(RunningRequest request, long end) =>
        RequestSteps.Of(request, end).Select(step => step.ToString());

    static LogWrite Logged(long at, long persisted) => new(new(5), 7, at) { Persisted = persisted, Heard = persisted };

    /// <summary>A put that came at once, and was handed to the loop at once.</summary>
    static RunningRequest Proposed()
    {
        var request = new RunningRequests().Enter(
            "/etcdserverpb.KV/Put",
            Client.Anonymous,
            At(0),
            RequestKey.OfFirstField
        );
        request.Enter(RequestSteps.Leader, At(0));
        return request;
    }

    static RunningRequest Request(string path, IMessage message)
    {
        var request = new RunningRequests().Enter(
            path,
            Client.Anonymous,
            At(0),
            MethodRows.Table.Find(path)!.SlowLogKey
        );
        request.Take(new(message.ToByteArray()));
        return request;
    }
}
