using Google.Protobuf;
using Store.Protocol.Replicated;
using Store.State.Commands;
using Store.State.Leases;
using Xunit;

namespace Store.State.Tests;

/// <summary>
/// Applies random commands to a machine that uses tiny slices, with other commands and restarts between the slices. A
/// second machine applies the same commands at once. The two must be indistinguishable to clients.
/// </summary>
[AlsoInSoak(Shard.Models)]
public sealed class RandomSlicingTests
{
    [Fact]
    public void Sliced_commands_have_the_same_responses_rows_and_events_as_unsliced_commands()
    {
        Dictionary<string, int> seen = [];
        var seeds = Seeds.For(fixedCount: 60, newCount: 10, soakCount: 600);
        foreach (var seed in seeds)
        {
            var run = new Run(seed, seen);
            for (var step = 0; step < 500; step++)
            {
                try
                {
                    run.Step();
                }
                catch (Exception e)
                {
                    throw new InvalidOperationException($"Step {step} failed. {Seeds.Replay(seed)}", e);
                }
            }
        }
        string[] expected = ["DeleteRange", "Txn", "LeaseRevoke", "Restore", "locked", "interleaved", "reopened"];
        if (!Seeds.AreChosen)
            Assert.All(expected, kind => Assert.InRange(seen.GetValueOrDefault(kind), seeds.Count / 3, int.MaxValue));
    }

    sealed class Run(int seed, Dictionary<string, int> seen)
    {
        readonly Random random = new(seed);
        readonly RandomRequests requests = new(new(seed + 1000), seed % 4 == 0 ? 600 : 40);
        readonly Machine whole = new();
        readonly Machine sliced = new(
            new()
            {
                ValueCacheBytes = seed % 3 == 0 ? 0 : 64 << 10,
                MaxBatchBytes = seed % 2 == 0 ? 100 : 1 << 20,
                SliceKeys = (uint)(1 + seed % 3),
            }
        );

        readonly List<(Command Command, ulong Ticket)> waiting = [];
        Command? running;

        /// <summary>The result of the running command on the other machine, once it has taken its revision.</summary>
        ApplyResult? expected;
        bool hasLostResponse;
        ulong lastRequestId;

        public void Step()
        {
            if (running is not null && random.Next(2) == 0)
                Continue(sliced.Run(new() { NextSlice = new() }));
            else if (
                waiting.FindIndex(each => sliced.State.IsDue(each.Ticket)) is >= 0 and var due
                && random.Next(4) > 0
            )
                Retry(due);
            else if (random.Next(40) == 0)
                Reopen();
            else if (random.Next(10) == 0)
                sliced.State.CompactBatch(random.Next(1, 20));
            else
                Apply(NextCommand());
            Assert.Equal(whole.View.Revision, sliced.View.Revision);
            CompareReads();
            if (running is null && random.Next(10) == 0)
                CompareStates();
        }

        Command NextCommand()
        {
            var revision = whole.View.Revision.Value;
            return random.Next(40) switch
            {
                < 24 => new() { Put = requests.Put() },
                < 26 => new() { DeleteRange = requests.Delete() },
                < 32 => new() { Txn = requests.Txn(revision) },
                < 36 => new()
                {
                    LeaseGrant = new() { ID = random.Next(1, RandomRequests.Leases + 1), TTL = 60 },
                },
                36 => new() { LeaseRevoke = new() { ID = random.Next(1, RandomRequests.Leases + 1) } },
                37 => new() { Compaction = new() { Revision = revision - random.Next(40) } },
                _ => new()
                {
                    Restore = new()
                    {
                        Key = requests.Key(),
                        RangeEnd = requests.End(),
                        ToRevision = Math.Max(1, revision - random.Next(40)),
                        PlannedRevision = Math.Max(1, revision - random.Next(3)),
                        DeleteNew = random.Next(2) == 0,
                    },
                },
            };
        }

        void Retry(int index)
        {
            var command = waiting[index].Command;
            waiting.RemoveAt(index);
            Apply(command);
        }

        void Apply(Command command)
        {
            if (command.RequestId == 0)
                command.RequestId = ++lastRequestId;
            var proposed = command.Clone();
            sliced.State.PrepareProposal(proposed, LeaseId.None);
            var before = (sliced.View.RowsIndexed, sliced.View.LeaseCount, sliced.View.CompactionPoints);
            var result = sliced.Run(proposed);
            if (result.Error == StoreError.KeysLocked)
            {
                Assert.True(running is not null || waiting.Count > 0);
                Assert.Equal(before, (sliced.View.RowsIndexed, sliced.View.LeaseCount, sliced.View.CompactionPoints));
                waiting.Add((command, result.Ticket));
                Count("locked");
            }
            else if (result.Error == StoreError.SlicesRemain)
            {
                Assert.Null(running);
                (running, expected, hasLostResponse) = (command, null, false);
                Count(command.OperationCase.ToString());
                Continue(result);
            }
            else
            {
                CompareResults(whole.Run(command), result);
                if (running is not null)
                    Count("interleaved");
            }
        }

        void Continue(ApplyResult result)
        {
            var isLast = result.Error != StoreError.SlicesRemain;
            if (isLast || sliced.View.Incomplete is not null)
                expected ??= whole.Run(running!);
            if (!isLast)
                return;
            if (hasLostResponse && running!.Restore is null)
                Assert.Equal(0ul, result.RequestId);
            else
                CompareResults(expected!, result);
            running = null;
        }

        void Reopen()
        {
            var before = (sliced.View.StateHash, sliced.View.LiveBytes, sliced.View.Incomplete);
            sliced.Reopen();
            Assert.Equal(before, (sliced.View.StateHash, sliced.View.LiveBytes, sliced.View.Incomplete));
            hasLostResponse = true;
            if (running is not null)
                Count("reopened");
        }

        void CompareReads()
        {
            var request = requests.Range(whole.View.Revision.Value);
            var (wanted, actual) = (whole.View.Range(request), sliced.View.Range(request));
            Assert.Equal(sliced.View.IsLocked(request), actual.Error == StoreError.KeysLocked);
            if (actual.Error != StoreError.KeysLocked)
            {
                Assert.Equal((wanted.Error, wanted.More, wanted.Count), (actual.Error, actual.More, actual.Count));
                Assert.Equal(Machine.Decoded(wanted), Machine.Decoded(actual));
            }
            var txn = requests.Txn(whole.View.Revision.Value);
            if (sliced.View.Txn(txn) is { } read)
                Assert.Equal(whole.View.Txn(txn), read);
        }

        void CompareStates()
        {
            Assert.Equal(whole.View.HashKv(default), sliced.View.HashKv(default));
            Assert.Equal(whole.View.LiveBytes, sliced.View.LiveBytes);
            var from = Math.Max(1, whole.View.Compacted.Value + 1);
            Assert.Equal(whole.Events(from), sliced.Events(from));
            Assert.Equal(LeasesOf(whole), LeasesOf(sliced));
        }

        static void CompareResults(ApplyResult wanted, ApplyResult actual) =>
            Assert.Equal<(ulong, StoreError, IMessage?)>(
                (wanted.RequestId, wanted.Error, wanted.Response),
                (actual.RequestId, actual.Error, actual.Response)
            );

        static List<(LeaseId, int)> LeasesOf(Machine machine) =>
            [.. machine.State.Leases.Select(lease => (lease.Id, lease.KeyCount))];

        void Count(string kind) => seen[kind] = seen.GetValueOrDefault(kind) + 1;
    }
}
