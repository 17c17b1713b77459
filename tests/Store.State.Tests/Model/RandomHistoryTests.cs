using Store.Protocol.Etcdserverpb;
using Store.Protocol.Mvccpb;
using Store.State.Commands;
using Store.State.StateMachines;
using Store.State.Views;
using Xunit;

namespace Store.State.Tests;

/// <summary>
/// Applies random commands to the state machine and the model and compares them after each command. Use the seed in the
/// failure message to reproduce a failure.
/// </summary>
[AlsoInSoak(Shard.Models)]
public sealed class RandomHistoryTests
{
    public static TheoryData<int, long, long> Histories
    {
        get
        {
            var data = new TheoryData<int, long, long>();
            foreach (var seed in Seeds.For(fixedCount: 24, newCount: 8, soakCount: 600, regressions: 179479124))
                data.Add(
                    seed,
                    seed % 3 == 0 ? 0
                        : seed % 3 == 1 ? 1500
                        : 64 << 20,
                    seed % 2 == 0 ? 4000 : 16 << 20
                );
            return data;
        }
    }

    [Theory]
    [MemberData(nameof(Histories))]
    public void Every_response_and_every_range_matches_the_model(int seed, long cacheBytes, long tailBytes)
    {
        var run = new Run(
            seed,
            new() { ValueCacheBytes = cacheBytes, EventTailBytes = tailBytes },
            keys: seed % 4 == 0 ? 300 : 14
        );
        for (var step = 0; step < 250; step++)
            run.Step($"seed {seed} step {step}");
    }

    sealed class Run(int seed, StateOptions options, int keys)
    {
        readonly Random random = new(seed);
        readonly ModelStore model = new();
        readonly Machine machine = new(options);
        readonly RandomRequests requests = new(new(seed + 1000), keys);
        readonly List<(StateView View, long Revision, string Dump)> old = [];

        public void Step(string where)
        {
            Change(where);
            Assert.True(
                model.Revision == machine.View.Revision.Value,
                $"{where}: expected revision {model.Revision}, got {machine.View.Revision}"
            );
            Assert.Equal(model.Compacted, machine.View.Compacted.Value);
            for (var i = 0; i < 3; i++)
                CompareRange(requests.Range(model.Revision), where);
            if (random.Next(10) == 0)
                CompareEvents(where);
            if (random.Next(10) == 0)
                CompareOldViews(where);
            if (random.Next(10) == 0)
                old.Add((machine.View, model.Revision, machine.Dump()));
        }

        void Change(string where)
        {
            switch (random.Next(20))
            {
                case < 7:
                    var put = requests.Put();
                    CompareErrors(model.Put(put).Error, machine.Run(new() { Put = put }), where);
                    break;
                case < 10:
                    var delete = requests.Delete();
                    var deleted = (DeleteRangeResponse)machine.Run(new() { DeleteRange = delete }).Response!;
                    Assert.True(
                        ((DeleteRangeResponse)model.Delete(delete).Response!).Deleted == deleted.Deleted,
                        where
                    );
                    break;
                case < 14:
                    Txn(where);
                    break;
                case 14:
                    var revision = random.NextInt64(model.Compacted - 1, model.Revision + 2);
                    CompareErrors(model.Compact(revision).Error, machine.Compact(revision), where);
                    break;
                case 15 or 16:
                    machine.State.CompactBatch(random.Next(1, 20));
                    break;
                case 17:
                    var granted = random.Next(1, RandomRequests.Leases + 1);
                    CompareErrors(model.Grant(new() { ID = granted }).Error, machine.Grant(granted), where);
                    break;
                case 18:
                    var revoked = random.Next(1, RandomRequests.Leases + 1);
                    CompareErrors(model.Revoke(revoked).Error, machine.Revoke(revoked), where);
                    break;
                default:
                    Reopen(where);
                    break;
            }
        }

        void Txn(string where)
        {
            var txn = requests.Txn(model.Revision);
            var read = machine.View.Txn(txn);
            Assert.True(machine.View.WouldWrite(txn) == read is null, where);
            var (error, _, expected) = model.Txn(txn);
            var result = machine.Run(new() { Txn = txn });
            CompareErrors(error, result, where);
            if (error == StoreError.None)
                Assert.True(((TxnResponse)result.Response!).Succeeded == ((TxnResponse)expected!).Succeeded, where);
            if (read is null)
                return;
            Assert.True(read.Error == error, where);
            Assert.Equal(result.Response, read.Response);
        }

        void Reopen(string where)
        {
            var before = (
                machine.View.LiveBytes,
                machine.View.StateHash,
                machine.View.KeyCount,
                machine.View.HashKv(default)
            );
            machine.Reopen();
            old.Clear();
            Assert.True(
                before
                    == (
                        machine.View.LiveBytes,
                        machine.View.StateHash,
                        machine.View.KeyCount,
                        machine.View.HashKv(default)
                    ),
                where
            );
        }

        void CompareRange(RangeRequest request, string where)
        {
            var actual = machine.View.Range(request);
            var (error, _, response) = model.Range(request);
            Assert.True(error == actual.Error, $"{where}: {request} returned {actual.Error}, expected {error}");
            Assert.Equal(model.Revision, actual.Revision.Value);
            if (error != StoreError.None)
                return;
            var expected = (RangeResponse)response!;
            var (keyValues, more, count) = (expected.Kvs, expected.More, expected.Count);
            Assert.True(
                keyValues.SequenceEqual(Machine.Decoded(actual)),
                $"{where}: {request}\n returned {string.Join(' ', Machine.Decoded(actual))}\n expected"
                    + $" {string.Join(' ', keyValues)}"
            );
            Assert.True(
                (more, count) == (actual.More, actual.Count),
                $"{where}: {request} returned {(actual.More, actual.Count)}, expected {(more, count)}"
            );
            using var view = machine.View.Pin();
            Assert.Equal(StoreError.None, RangeRows.Begin(view, request, long.MaxValue, out var rows));
            Assert.Equal(new RangeResponse(expected) { Header = null }, StreamedRangeTests.Read(rows!, pageBytes: 40));
        }

        void CompareEvents(string where)
        {
            var from = random.NextInt64(1, model.Revision + 2);
            var events = machine.View.Events;
            if (events.Read(new(from), new(model.Revision)) is not { } read)
            {
                Assert.True(from < model.Compacted, where);
                return;
            }
            var actual = read.SelectMany(revision =>
                    revision.Events.Select(change =>
                        (
                            revision.Revision.Value,
                            change.IsDelete,
                            change.IsCreate,
                            Text(change.Key),
                            KeyValue.Parser.ParseFrom(change.KeyValue.Span)
                        )
                    )
                )
                .ToList();
            var retained = model
                .Events.Where(change => change.Revision >= from)
                .Where(change => !MayBeCompacted(change) || actual.Exists(each => each.Item5.Equals(change.KeyValue)))
                .ToList();
            var expected = retained
                .Select(change =>
                    (
                        change.Revision,
                        change.IsDelete,
                        !change.IsDelete && change.KeyValue.Version == 1,
                        change.KeyValue.Key.ToStringUtf8(),
                        change.KeyValue
                    )
                )
                .ToList();
            Assert.True(
                expected.SequenceEqual(actual),
                $"{where}: events from revision {from}\n {string.Join('\n', actual)}\n expected\n"
                    + $" {string.Join('\n', expected)}"
            );
            ComparePrevious(from, [.. retained.Select(change => change.Previous)], where);
        }

        /// <summary>
        /// A transaction can put a key and then delete it. As in etcd, a compaction at that revision keeps only the
        /// deletion.
        /// </summary>
        bool MayBeCompacted(ModelEvent put) =>
            put is { IsDelete: false }
            && put.Revision == model.Compacted
            && model
                .Events.Last(each => each.Revision == put.Revision && each.KeyValue.Key == put.KeyValue.Key)
                .IsDelete;

        void ComparePrevious(long from, List<KeyValue?> expected, string where)
        {
            var changes = machine
                .View.Events.Read(new(from), new(model.Revision))!
                .SelectMany(revision => revision.Events)
                .ToList();
            for (var i = 0; i < changes.Count; i++)
            {
                var previous = machine.View.Events.Previous(changes[i]);
                // A previous value may be missing only if compaction could have removed it. If it is present, it must
                // be correct.
                if (previous is null && (expected[i] is null || changes[i].Id.Main.Value <= model.Compacted))
                    continue;
                Assert.True(
                    previous is { } encoded && KeyValue.Parser.ParseFrom(encoded.Span).Equals(expected[i]),
                    $"{where}: wrong previous value for {changes[i]}"
                );
            }
        }

        /// <summary>
        /// Checks that an earlier view either returns the data at its original revision or reports that revision as
        /// compacted. A read of the current revision may fall back to a newer view.
        /// </summary>
        void CompareOldViews(string where)
        {
            foreach (var (view, revision, dump) in old)
            {
                var result = view.Range(
                    new()
                    {
                        Key = Machine.Text("\0"),
                        RangeEnd = Machine.Text("\0"),
                        Revision = revision,
                    }
                );
                if (result.Error == StoreError.Compacted)
                    Assert.True(revision < model.Compacted, where);
                else
                    Assert.Equal(
                        dump,
                        string.Join(
                            ' ',
                            Machine.Decoded(result).Select(kv => $"{kv.Key.ToStringUtf8()}={kv.Value.ToStringUtf8()}")
                        )
                    );
                Assert.Equal(
                    StoreError.None,
                    view.Range(new() { Key = Machine.Text("\0"), RangeEnd = Machine.Text("\0") }).Error
                );
            }
        }

        static void CompareErrors(StoreError expected, ApplyResult actual, string where) =>
            Assert.True(
                expected == actual.Error && (expected == StoreError.None) == (actual.Response is not null),
                $"{where}: expected {expected}, got {actual.Error}"
            );

        static string Text(ReadOnlyMemory<byte> bytes) => System.Text.Encoding.UTF8.GetString(bytes.Span);
    }
}
