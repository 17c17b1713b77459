using System.Buffers;
using Google.Protobuf.Collections;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.History;
using Store.Protocol.Replicated;
using Store.State.History;
using Store.State.Mvcc;
using Xunit;

namespace Store.State.Tests;

/// <summary>
/// Tests restores on random histories. A restore either produces the state that the model expects or writes nothing.
/// </summary>
[AlsoInSoak(Shard.Models)]
public sealed class RandomKeyUndoTests
{
    const long Lease = 7;

    static readonly string[] Ends = ["", "b", "c", "d", "\0"];

    [Fact]
    public void Restores_and_reverts_match_the_model_on_random_histories() =>
        Seeds.Run(Seeds.For(fixedCount: 100, newCount: 50, soakCount: 5_000), seed => new Scenario(seed).Run(60));

    /// <summary>
    /// Permissions are not checked for a key that was created and deleted in the same revision, so the response must
    /// not disclose that key.
    /// </summary>
    [Fact]
    public void A_revert_does_not_report_a_key_that_was_created_and_deleted_in_the_same_revision()
    {
        static RequestOp Put(string key) => new() { RequestPut = new() { Key = Machine.Text(key) } };
        var (machine, end) = (new Machine(), Machine.Text("\0"));
        var deletion = new DeleteRangeRequest { Key = Machine.Text("c"), RangeEnd = end };
        var txn = new TxnRequest
        {
            Success =
            {
                Put("c"),
                new RequestOp { RequestDeleteRange = deletion },
                Put("b"),
                Put("y"),
            },
        };
        Assert.Equal(StoreError.None, machine.Run(new() { Txn = txn }).Error);
        machine.Put("b");
        machine.Put("c");

        using var view = machine.View.Pin();
        var reader = new HistoryReader(view, nowMs: 1);
        var all = Google.Protobuf.ByteString.CopyFrom(0);
        Assert.Equal(["b", "y"], reader.KeysChangedAt(all, all, new(2)).Select(key => key.ToStringUtf8()));
        var restore = new Restore
        {
            Key = end,
            RangeEnd = end,
            ToRevision = 1,
            DeleteNew = true,
            RevertedRevision = 2,
        };
        var plan = reader.Plan(restore);
        while (plan.Advance()) { }
        Assert.Equal(["b"], reader.Kept(plan).Select(change => change.Key.ToStringUtf8()));
        Assert.Equal(1, plan.Totals.Kept);
    }

    readonly record struct Value(string Text, long Lease);

    sealed class Scenario
    {
        readonly Random random;
        readonly Machine machine = new();

        /// <summary>The keys and values at each revision, indexed by revision.</summary>
        readonly List<Dictionary<string, Value>> states =
        [
            [],
            [],
        ];

        /// <summary>The keys that each revision put or deleted, indexed by revision.</summary>
        readonly List<HashSet<string>> touched =
        [
            [],
            [],
        ];
        long compacted;

        public Scenario(int seed)
        {
            random = new(seed);
            machine.Grant(Lease, 600);
        }

        Dictionary<string, Value> Now => states[^1];

        long Revision => states.Count - 1;

        public void Run(int steps)
        {
            for (var step = 0; step < steps; step++)
            {
                switch (random.Next(12))
                {
                    case < 6:
                        Write();
                        break;
                    case 6:
                        Compact();
                        break;
                    case 7 or 8:
                        Restore(revert: false);
                        break;
                    case 9 or 10:
                        Restore(revert: true);
                        break;
                    default:
                        Read();
                        break;
                }
                AssertEqual(Now, Content(Revision));
            }
            machine.Reopen();
            for (var revision = Math.Max(compacted, 1); revision <= Revision; revision++)
                AssertEqual(states[(int)revision], Content(revision));
        }

        string Key() => $"{"abc"[random.Next(3)]}{random.Next(4)}";

        void Write()
        {
            var txn = new TxnRequest();
            var used = new HashSet<string>();
            for (var i = random.Next(1, 5); i > 0; i--)
            {
                var key = Key();
                if (!used.Add(key))
                    continue;
                txn.Success.Add(
                    random.Next(3) == 0
                        ? new RequestOp { RequestDeleteRange = new() { Key = Machine.Text(key) } }
                        : new RequestOp
                        {
                            RequestPut = new()
                            {
                                Key = Machine.Text(key),
                                Value = Machine.Text($"{random.Next(3)}"),
                                Lease = random.Next(8) == 0 ? Lease : 0,
                            },
                        }
                );
            }
            Assert.Equal(StoreError.None, machine.Run(new() { Txn = txn }).Error);
            var next = new Dictionary<string, Value>(Now);
            var changes = new HashSet<string>();
            foreach (var operation in txn.Success)
            {
                if (operation.RequestPut is { } put)
                {
                    next[put.Key.ToStringUtf8()] = new(put.Value.ToStringUtf8(), put.Lease);
                    changes.Add(put.Key.ToStringUtf8());
                }
                else if (next.Remove(operation.RequestDeleteRange.Key.ToStringUtf8()))
                    changes.Add(operation.RequestDeleteRange.Key.ToStringUtf8());
            }
            Add(next, changes);
        }

        void Add(Dictionary<string, Value> next, HashSet<string> changes)
        {
            if (changes.Count == 0)
                return;
            states.Add(next);
            touched.Add(changes);
        }

        void Compact()
        {
            if (random.Next(2) == 0 || compacted >= Revision)
                return;
            compacted = random.NextInt64(compacted + 1, Revision + 1);
            Assert.Equal(StoreError.None, machine.Compact(compacted).Error);
            if (random.Next(2) == 0)
                machine.CompactAll();
        }

        long RandomReadableRevision() => random.NextInt64(Math.Max(compacted, 1), Revision + 1);

        /// <summary>Plans a restore and applies it, possibly after other writes.</summary>
        void Restore(bool revert)
        {
            var to = RandomReadableRevision();
            if (revert && to == Revision)
                return;
            var restore = new Restore
            {
                Key = Machine.Text(
                    revert ? "\0"
                    : random.Next(2) == 0 ? Key()
                    : "abc"[random.Next(3)].ToString()
                ),
                RangeEnd = Machine.Text(revert ? "\0" : Ends[random.Next(Ends.Length)]),
                ToRevision = to,
                PlannedRevision = Revision,
                OnlyDeleted = !revert && random.Next(4) == 0,
                DeleteNew = revert || random.Next(2) == 0,
                RevertedRevision = revert ? to + 1 : 0,
            };
            for (var others = random.Next(4) - 1; others > 0; others--)
                Write();
            var expectedState = new Dictionary<string, Value>(Now);
            var changes = new HashSet<string>();
            foreach (var key in states[(int)to].Keys.Union(Now.Keys).Where(key => IsInRange(key, restore)))
                if (ExpectedValue(key, restore) is var value && value != Find(Now, key))
                {
                    changes.Add(key);
                    if (value is { } restored)
                        expectedState[key] = restored;
                    else
                        expectedState.Remove(key);
                }
            var isOutdated = changes.Any(key => LastChange(key) > restore.PlannedRevision);
            var result = machine.Run(new() { Restore = restore });
            Assert.Equal(isOutdated ? StoreError.PlanOutdated : StoreError.None, result.Error);
            if (isOutdated)
                return;
            var totals = ((RestoreResponse)result.Response!).Totals;
            Assert.Equal(changes.Count, totals.Recreated + totals.Changed + totals.Deleted);
            Add(expectedState, changes);
            Assert.Equal(Revision, machine.View.Revision.Value);
        }

        /// <summary>Returns the value that the key should have after the restore.</summary>
        Value? ExpectedValue(string key, Restore restore)
        {
            var (then, now) = (Find(states[(int)restore.ToRevision], key), Find(Now, key));
            if (restore.RevertedRevision != 0 && LastChange(key) != restore.RevertedRevision)
                return now;
            if (then is { Lease: not 0 } || now is { Lease: not 0 })
                return now;
            if (now is not null && (restore.OnlyDeleted || (then is null && !restore.DeleteNew)))
                return now;
            return then;
        }

        long LastChange(string key) => touched.FindLastIndex(keys => keys.Contains(key));

        static Value? Find(Dictionary<string, Value> state, string key) =>
            state.TryGetValue(key, out var value) ? value : null;

        static bool IsInRange(string key, Restore restore) =>
            new KeyRange(restore.Key.Span, restore.RangeEnd.Span).Contains(Machine.Text(key).Span);

        void Read()
        {
            using var view = machine.View.Pin();
            var reader = new HistoryReader(view, nowMs: 1);
            var (low, high) = (RandomReadableRevision(), RandomReadableRevision());
            if (low > high)
                (low, high) = (high, low);
            var (key, end) = (Machine.Text("a"), Machine.Text("c"));
            var expected =
                from name in states[(int)low].Keys.Union(states[(int)high].Keys).Order(StringComparer.Ordinal)
                let before = Find(states[(int)low], name)?.Text
                let after = Find(states[(int)high], name)?.Text
                where before != after && string.CompareOrdinal(name, "c") < 0
                select $"{name} {before} {after}";
            Assert.Equal(
                expected,
                RoundTrip(reader.Difference(key, end, new(low), new(high), keysOnly: false))
                    .Select(change =>
                        $"{change.Key.ToStringUtf8()} {change.Before?.Value.ToStringUtf8()}"
                        + $" {change.After?.Value.ToStringUtf8()}"
                    )
            );

            var limit = random.Next(1, 8);
            var changes = Enumerable
                .Range((int)low + 1, (int)(Revision - low))
                .Reverse()
                .SelectMany(revision =>
                    touched[revision].Where(name => name[0] != 'c').Select(name => $"{revision} {name}")
                )
                .ToList();
            var found = reader
                .Changes(
                    new(key.Memory, end.Memory, new(low), RowId.None, limit, DeletionsOnly: false, KeysOnly: true),
                    out _,
                    out var more
                )
                .ToList();
            Assert.Equal(changes.Count > limit, more);
            var actual = found.Select(change => $"{change.Position.Revision} {change.Key.ToStringUtf8()}").ToList();
            Assert.Empty(actual.Except(changes));
            // If the limit is reached in the middle of a revision, any of that revision's changes may be omitted.
            // Compare only the revision numbers.
            Assert.Equal(RevisionsOf(changes.Take(limit)), RevisionsOf(actual.Distinct()));

            static IEnumerable<string> RevisionsOf(IEnumerable<string> changes) =>
                changes.Select(change => change.Split(' ')[0]);
        }

        /// <summary>Encodes the changes and parses them as a client would.</summary>
        static RepeatedField<Change> RoundTrip(IEnumerable<EncodedChange> changes)
        {
            var response = new ArrayBufferWriter<byte>();
            var size = 0;
            foreach (var change in changes)
            {
                change.WriteTo(response);
                size += change.FieldBytes;
                Assert.Equal(size, response.WrittenCount);
            }
            var actual = DifferenceResponse.Parser.ParseFrom(response.WrittenSpan);
            Assert.Equal(size, actual.CalculateSize());
            return actual.Changes;
        }

        Dictionary<string, Value> Content(long revision) =>
            Machine
                .Decoded(machine.Range("\0", "\0", revision))
                .ToDictionary(kv => kv.Key.ToStringUtf8(), kv => new Value(kv.Value.ToStringUtf8(), kv.Lease));

        static void AssertEqual(Dictionary<string, Value> expected, Dictionary<string, Value> actual) =>
            Assert.Equal(
                expected.OrderBy(pair => pair.Key, StringComparer.Ordinal),
                actual.OrderBy(pair => pair.Key, StringComparer.Ordinal)
            );
    }
}
