using System.Text;
using Store.State.Engine;
using Xunit;

namespace Testing.State;

/// <summary>
/// The contract tests for every <see cref="IKeyValueEngine"/>. Each implementation's tests derive from this class.
/// </summary>
public abstract class EngineContract
{
    protected abstract IKeyValueEngine Open();

    [Fact]
    public void A_row_is_found_only_in_its_own_table()
    {
        var engine = Open();
        engine.Write(Batch(batch => batch.Put(Table.Meta, Bytes("a"), Bytes("1"))));
        Assert.Equal(Bytes("1"), engine.Get(Table.Meta, Bytes("a")));
        Assert.Null(engine.Get(Table.Revisions, Bytes("a")));
        Assert.Null(engine.Get(Table.Meta, Bytes("b")));
    }

    [Fact]
    public void Loaded_rows_are_copied_and_can_be_streamed_within_bounds()
    {
        var engine = Open();
        var value = new byte[100 << 10];
        using (var loader = engine.Load(Table.Revisions))
        {
            for (byte i = 0; i < 100; i++)
            {
                value.AsSpan().Fill(i);
                loader.Add([i], value.AsSpan(i));
            }
            loader.Finish();
        }
        using var snapshot = engine.Snapshot();
        Assert.Equal(
            Enumerable.Range(1, 98).Select(i => (i, value.Length - i)),
            snapshot
                .Stream(Table.Revisions, [1], [99])
                .Select(row => ((int)row.Key.Span[0], row.Value.Span.Count(row.Key.Span[0])))
                .ToList()
        );
        Assert.Equal(100, engine.Scan(Table.Revisions, default, null).Count());
    }

    [Fact]
    public void An_empty_value_is_distinct_from_a_missing_row()
    {
        var engine = Open();
        engine.Write(Batch(batch => batch.Put(Table.Meta, Bytes("a"), default)));
        Assert.Empty(engine.Get(Table.Meta, Bytes("a"))!);
    }

    [Fact]
    public void The_operations_of_a_batch_take_effect_in_order()
    {
        var engine = Open();
        engine.Write(
            Batch(batch =>
            {
                batch.Put(Table.Meta, Bytes("a"), Bytes("1"));
                batch.Put(Table.Meta, Bytes("a"), Bytes("2"));
                batch.Put(Table.Meta, Bytes("b"), Bytes("1"));
                batch.Delete(Table.Meta, Bytes("b"));
                batch.DeleteRange(Table.Meta, Bytes("c"), Bytes("d"));
                batch.Put(Table.Meta, Bytes("c"), Bytes("3"));
            })
        );
        Assert.Equal("a=2 c=3", Text(engine.Scan(Table.Meta, Bytes(""), null)));
    }

    [Fact]
    public void A_scan_returns_keys_in_byte_order_and_excludes_its_end_key()
    {
        var engine = Open();
        byte[][] keys =
        [
            [0x80],
            [0x7f],
            [0xff],
            [0x7f, 0x00],
            [0x00],
        ];
        engine.Write(
            Batch(batch =>
            {
                foreach (var key in keys)
                    batch.Put(Table.Revisions, key, default);
            })
        );
        Assert.Equal(["00", "7F", "7F00", "80", "FF"], Keys(engine.Scan(Table.Revisions, Array.Empty<byte>(), null)));
        Assert.Equal(["7F", "7F00"], Keys(engine.Scan(Table.Revisions, new byte[] { 0x7f }, new byte[] { 0x80 })));
        Assert.Equal(["7F00", "80", "FF"], Keys(engine.Scan(Table.Revisions, new byte[] { 0x7f, 0x00 }, null)));
    }

    [Fact]
    public void A_range_deletion_excludes_its_end_key()
    {
        var engine = Open();
        engine.Write(
            Batch(batch =>
            {
                foreach (var key in "abcd")
                    batch.Put(Table.Meta, Bytes(key.ToString()), default);
            })
        );
        engine.Write(Batch(batch => batch.DeleteRange(Table.Meta, Bytes("b"), Bytes("d"))));
        Assert.Equal("a= d=", Text(engine.Scan(Table.Meta, Bytes(""), null)));
    }

    [Fact]
    public void A_running_scan_does_not_see_later_writes()
    {
        var engine = Open();
        engine.Write(
            Batch(batch =>
            {
                batch.Put(Table.Meta, Bytes("a"), Bytes("1"));
                batch.Put(Table.Meta, Bytes("b"), Bytes("1"));
            })
        );
        using var rows = engine.Scan(Table.Meta, Bytes(""), null).GetEnumerator();
        Assert.True(rows.MoveNext());
        engine.Write(
            Batch(batch =>
            {
                batch.Put(Table.Meta, Bytes("b"), Bytes("2"));
                batch.Put(Table.Meta, Bytes("c"), Bytes("2"));
            })
        );
        Assert.True(rows.MoveNext());
        Assert.Equal(Bytes("1"), rows.Current.Value);
        Assert.False(rows.MoveNext());
    }

    [Fact]
    public void A_snapshot_is_a_consistent_view_of_all_tables()
    {
        var engine = Open();
        engine.Write(
            Batch(batch =>
            {
                batch.Put(Table.Meta, Bytes("a"), Bytes("1"));
                batch.Put(Table.Revisions, Bytes("r"), Bytes("1"));
            })
        );
        using var snapshot = engine.Snapshot();
        engine.Write(
            Batch(batch =>
            {
                batch.Delete(Table.Meta, Bytes("a"));
                batch.Put(Table.Revisions, Bytes("r"), Bytes("2"));
            })
        );
        Assert.Equal(Bytes("1"), snapshot.Get(Table.Meta, Bytes("a")));
        Assert.Equal("r=1", Text(snapshot.Scan(Table.Revisions, Bytes(""), null)));
        Assert.Equal("r=2", Text(engine.Scan(Table.Revisions, Bytes(""), null)));
    }

    [Fact]
    public void A_bulk_lookup_returns_the_same_values_as_individual_lookups()
    {
        var engine = Open();
        var random = new Random(3);
        for (var round = 0; round < 3; round++)
            engine.Write(
                Batch(batch =>
                {
                    for (var i = 0; i < 400; i++)
                        batch.Put(Table.Revisions, Bytes($"{random.Next(3_000):d4}"), Bytes($"{round}.{i}"));
                })
            );
        using var snapshot = engine.Snapshot();
        foreach (var share in new[] { 1, 5, 200, 3_100 })
        {
            var keys = Enumerable.Range(0, 3_100).Where(_ => random.Next(share) == 0).Select(i => Bytes($"{i:d4}"));
            var wanted = keys.ToList();
            Assert.Equal(
                wanted.Select(key => snapshot.Get(Table.Revisions, key)),
                snapshot.Values(Table.Revisions, wanted)
            );
        }
    }

    [Fact]
    public void A_cleared_batch_can_be_reused()
    {
        var engine = Open();
        var batch = Batch(writes => writes.Put(Table.Meta, Bytes("a"), Bytes("1")));
        engine.Write(batch);
        batch.Clear();
        batch.Put(Table.Meta, Bytes("b"), Bytes("2"));
        engine.Write(batch);
        Assert.Equal("a=1 b=2", Text(engine.Scan(Table.Meta, Bytes(""), null)));
    }

    [Fact]
    public void The_engine_matches_a_sorted_dictionary_after_random_batches()
    {
        var engine = Open();
        var random = new Random(7);
        var model = new SortedDictionary<string, string>(StringComparer.Ordinal);
        for (var round = 0; round < 200; round++)
        {
            var batch = new EngineBatch();
            for (var i = random.Next(6); i >= 0; i--)
            {
                string key = $"{random.Next(30):d2}",
                    end = $"{random.Next(30):d2}",
                    value = $"{round}.{i}";
                switch (random.Next(8))
                {
                    case 0:
                        if (string.CompareOrdinal(key, end) > 0)
                            (key, end) = (end, key);
                        batch.DeleteRange(Table.Revisions, Bytes(key), Bytes(end));
                        foreach (
                            var gone in model
                                .Keys.Where(k =>
                                    string.CompareOrdinal(k, key) >= 0 && string.CompareOrdinal(k, end) < 0
                                )
                                .ToList()
                        )
                            model.Remove(gone);
                        break;
                    case 1 or 2:
                        batch.Delete(Table.Revisions, Bytes(key));
                        model.Remove(key);
                        break;
                    default:
                        batch.Put(Table.Revisions, Bytes(key), Bytes(value));
                        model[key] = value;
                        break;
                }
            }
            engine.Write(batch);
            Assert.Equal(
                string.Join(' ', model.Select(row => $"{row.Key}={row.Value}")),
                Text(engine.Scan(Table.Revisions, Bytes(""), null))
            );
        }
    }

    protected static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    protected static EngineBatch Batch(Action<EngineBatch> fill)
    {
        var batch = new EngineBatch();
        fill(batch);
        return batch;
    }

    protected static string Text(IEnumerable<EngineRow> rows) =>
        string.Join(
            ' ',
            rows.Select(row => $"{Encoding.UTF8.GetString(row.Key)}={Encoding.UTF8.GetString(row.Value)}")
        );

    static IEnumerable<string> Keys(IEnumerable<EngineRow> rows) => rows.Select(row => Convert.ToHexString(row.Key));
}
