using System.Text;
using Store.State.Engine;
using Store.Storage.Engine;
using Xunit;

namespace Store.Storage.Tests;

public sealed class RocksEngineTests : IDisposable
{
    readonly TemporaryDirectory directory = new();

    public void Dispose() => directory.Dispose();

    static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    static EngineBatch Puts(Table table, params (string Key, string Value)[] rows)
    {
        var batch = new EngineBatch();
        foreach (var (key, value) in rows)
            batch.Put(table, Bytes(key), Bytes(value));
        return batch;
    }

    static string Text(IEnumerable<EngineRow> rows) =>
        string.Join(
            ' ',
            rows.Select(row => $"{Encoding.UTF8.GetString(row.Key)}={Encoding.UTF8.GetString(row.Value)}")
        );

    RocksEngine Open(string name = "state") => RocksEngine.Open(directory[name], new());

    [Fact]
    public void Rows_are_read_back_in_key_order_within_their_table()
    {
        using var engine = Open();
        engine.Write(Puts(Table.Revisions, ("b", "2"), ("a", "1"), ("c", "3"), ("d", "4")));
        engine.Write(Puts(Table.Meta, ("a", "meta")));
        Assert.Equal("1", Encoding.UTF8.GetString(engine.Get(Table.Revisions, "a"u8)!));
        Assert.Null(engine.Get(Table.Revisions, "x"u8));
        Assert.Equal("b=2 c=3", Text(engine.Scan(Table.Revisions, Bytes("b"), Bytes("d"))));
        Assert.Equal("b=2 c=3 d=4", Text(engine.Scan(Table.Revisions, Bytes("b"), null)));
        Assert.Equal("a=meta", Text(engine.Scan(Table.Meta, default, null)));
        Assert.Equal("", Text(engine.Scan(Table.Revisions, Bytes("b"), Bytes(""))));
    }

    [Fact]
    public void Reading_the_smallest_rows_does_not_read_their_large_neighbors()
    {
        const int SmallestRowBytes = 33;
        var keys = Enumerable.Range(0, 10).Select(number => Bytes($"{number:d12}")).Chunk(2).ToList();
        using var engine = Open();
        var batch = new EngineBatch();
        foreach (var pair in keys)
        {
            batch.Put(Table.Revisions, pair[0], new byte[SmallestRowBytes]);
            batch.Put(Table.Revisions, pair[1], System.Security.Cryptography.RandomNumberGenerator.GetBytes(1 << 20));
        }
        engine.Write(batch);
        engine.Flush();

        var before = ReadBytes();
        keys.ForEach(pair => engine.Get(Table.Revisions, pair[0]));
        Assert.InRange(ReadBytes() - before, 1, 500_000);

        static long ReadBytes() =>
            long.Parse(
                File.ReadLines("/proc/thread-self/io").First()["rchar:".Length..],
                System.Globalization.CultureInfo.InvariantCulture
            );
    }

    [Fact]
    public void A_batch_applies_its_operations_in_order()
    {
        using var engine = Open();
        engine.Write(Puts(Table.Revisions, ("a", "1"), ("b", "2"), ("c", "3")));
        var batch = new EngineBatch();
        batch.DeleteRange(Table.Revisions, Bytes("a"), Bytes("c"));
        batch.Put(Table.Revisions, Bytes("b"), Bytes("new"));
        batch.Delete(Table.Revisions, Bytes("c"));
        batch.Put(Table.Revisions, Bytes("empty"), default);
        engine.Write(batch);
        Assert.Equal("b=new empty=", Text(engine.Scan(Table.Revisions, default, null)));
        Assert.Equal([], engine.Get(Table.Revisions, "empty"u8)!);
    }

    [Fact]
    public void Saved_chunks_survive_a_restart_and_are_included_in_a_checkpoint()
    {
        ReadOnlyMemory<byte>[] chunks = [Bytes("one"), default, new byte[300_000], Bytes("last")];
        using (var engine = Open())
        {
            engine.Write(Puts(Table.Revisions, ("a", "1")));
            engine.Save([Bytes("former")]);
            engine.Save(chunks);
            engine.Checkpoint(directory["copy"]);
        }
        foreach (var name in new[] { "state", "copy" })
        {
            using var engine = Open(name);
            Assert.Equal(chunks.Select(chunk => chunk.ToArray()), engine.ReadSaved());
            Assert.Equal("a=1", Text(engine.Scan(Table.Revisions, default, null)));
        }
    }

    [Fact]
    public void Reading_saved_chunks_stops_at_the_first_corrupt_chunk()
    {
        using var engine = Open();
        Assert.Empty(engine.ReadSaved());
        engine.Save([Bytes("one"), Bytes("two"), Bytes("three")]);
        var file = Path.Combine(directory["state"], "index");
        var content = File.ReadAllBytes(file);
        content[^7] ^= 1;
        File.WriteAllBytes(file, content);
        Assert.Equal(["one", "two"], engine.ReadSaved().Select(Encoding.UTF8.GetString));
    }

    [Fact]
    public void A_scan_and_a_snapshot_do_not_see_later_writes()
    {
        using var engine = Open();
        engine.Write(Puts(Table.Revisions, ("a", "1"), ("b", "1")));
        using var snapshot = engine.Snapshot();
        using var rows = engine.Scan(Table.Revisions, default, null).GetEnumerator();
        Assert.True(rows.MoveNext());
        engine.Write(Puts(Table.Revisions, ("a", "2"), ("b", "2"), ("c", "2")));
        Assert.True(rows.MoveNext());
        Assert.Equal("1", Encoding.UTF8.GetString(rows.Current.Value));
        Assert.False(rows.MoveNext());
        Assert.Equal("a=1 b=1", Text(snapshot.Scan(Table.Revisions, default, null)));
        Assert.Equal("1", Encoding.UTF8.GetString(snapshot.Get(Table.Revisions, "a"u8)!));
        Assert.Null(snapshot.Get(Table.Revisions, "c"u8));
        Assert.Equal("a=2 b=2 c=2", Text(engine.Scan(Table.Revisions, default, null)));
    }

    [Fact]
    public void Abandoned_enumerators_are_freed_by_the_garbage_collector()
    {
        using var engine = Open();
        engine.Write(Puts(Table.Revisions, ("a", "1"), ("b", "1")));
        for (var i = 0; i < 10_000; i++)
            engine.Scan(Table.Revisions, default, null).GetEnumerator().MoveNext();
        GC.Collect();
        GC.WaitForPendingFinalizers();
        Assert.Equal("a=1 b=1", Text(engine.Scan(Table.Revisions, default, null)));
    }

    [Fact]
    public void An_open_scan_remains_valid_after_the_engine_is_disposed()
    {
        var engine = Open();
        engine.Write(Puts(Table.Revisions, ("a", "1"), ("b", "2")));
        using (var rows = engine.Scan(Table.Revisions, default, null).GetEnumerator())
        {
            Assert.True(rows.MoveNext());
            engine.Dispose();
            Assert.True(rows.MoveNext());
            Assert.Equal("2", Encoding.UTF8.GetString(rows.Current.Value));
        }
        Assert.Throws<ObjectDisposedException>(() => engine.Get(Table.Revisions, "a"u8));
        using var reopened = Open();
    }

    [Fact]
    public void A_disposed_engine_remains_readable_while_a_snapshot_references_it()
    {
        var engine = Open();
        engine.Write(Puts(Table.Revisions, ("a", "1")));
        using var snapshot = engine.Snapshot();
        engine.Dispose();
        Assert.Equal("1"u8.ToArray(), engine.Get(Table.Revisions, "a"u8));
    }

    [Fact]
    public void After_a_crash_every_table_contains_exactly_the_flushed_data()
    {
        using var engine = Open();
        engine.Write(Puts(Table.Revisions, ("a", "1")));
        engine.Write(Puts(Table.Meta, ("applied", "1")));
        engine.Flush();
        engine.Write(Puts(Table.Revisions, ("b", "2")));
        engine.Write(Puts(Table.Meta, ("applied", "2")));
        TemporaryDirectory.Copy(directory["state"], directory["killed"]);
        using var after = Open("killed");
        Assert.Equal("a=1", Text(after.Scan(Table.Revisions, default, null)));
        Assert.Equal("applied=1", Text(after.Scan(Table.Meta, default, null)));
    }

    [Fact]
    public void Full_memtables_are_flushed_atomically()
    {
        var random = new Random(1);
        using var engine = RocksEngine.Open(directory["state"], new() { MemtableBytes = 256 << 10 });
        var batch = new EngineBatch();
        for (var i = 0; i < 2_000; i++)
        {
            batch.Clear();
            var value = new byte[1024];
            random.NextBytes(value);
            batch.Put(Table.Revisions, BitConverter.GetBytes(System.Net.IPAddress.HostToNetworkOrder(i)), value);
            batch.Put(Table.Meta, Bytes("applied"), BitConverter.GetBytes(i));
            engine.Write(batch);
        }
        TemporaryDirectory.Copy(directory["state"], directory["killed"]);
        using var after = Open("killed");
        var applied = BitConverter.ToInt32(after.Get(Table.Meta, "applied"u8)!);
        Assert.InRange(applied, 1, 1_999);
        Assert.Equal(applied + 1, after.Scan(Table.Revisions, default, null).Count());
    }

    [Fact]
    public void A_checkpoint_is_a_complete_copy_that_is_unaffected_by_later_writes()
    {
        using var engine = Open();
        engine.Write(Puts(Table.Revisions, ("a", "1")));
        engine.Write(Puts(Table.Meta, ("applied", "1")));
        engine.Checkpoint(directory["copy"]);
        engine.Write(Puts(Table.Revisions, ("a", "2")));
        engine.Flush();
        using var copy = Open("copy");
        Assert.Equal("a=1", Text(copy.Scan(Table.Revisions, default, null)));
        Assert.Equal("applied=1", Text(copy.Scan(Table.Meta, default, null)));
    }

    [Fact]
    public void The_allocated_size_grows_as_rows_are_written()
    {
        using var engine = Open();
        var before = engine.AllocatedBytes;
        for (var i = 0; i < 100; i++)
            engine.Write(Puts(Table.Revisions, ($"{i:d4}", new string((char)('a' + (i % 26)), 10_000))));
        Assert.True(engine.AllocatedBytes > before);
        engine.Flush();
        Assert.True(engine.AllocatedBytes > 0);
    }

    [Fact]
    public void Opening_the_engine_twice_fails_with_a_one_line_error()
    {
        using var engine = Open();
        var rejection = Assert.Throws<StorageException>(() => Open());
        Assert.Equal(Protocol.ExitCode.DataLocked, rejection.ExitCode);
        Assert.DoesNotContain('\n', rejection.Message);
    }

    [Fact]
    public void Corruption_is_reported_and_never_mistaken_for_data_or_for_the_end_of_a_scan()
    {
        using (var engine = Open())
        {
            for (var i = 0; i < 1000; i++)
                engine.Write(Puts(Table.Revisions, ($"{i:d4}", $"value {i}")));
        }
        var table = new DirectoryInfo(directory["state"]).GetFiles("*.sst").MaxBy(file => file.Length)!;
        using (var file = table.Open(FileMode.Open))
        {
            file.Position = 3000;
            var original = file.ReadByte();
            file.Position = 3000;
            file.WriteByte((byte)(original ^ 0x10));
        }
        var rejection = Assert.Throws<StorageException>(() =>
        {
            using var engine = Open();
            _ = engine.Scan(Table.Revisions, default, null).Count();
        });
        Assert.Contains(directory["state"], rejection.Message, StringComparison.Ordinal);
    }
}
