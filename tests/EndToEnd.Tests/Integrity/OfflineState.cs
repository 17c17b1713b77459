using Store.State.Engine;
using Store.Storage.Engine;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>Modifies the state of a stopped member.</summary>
static class OfflineState
{
    /// <summary>
    /// Replaces a byte sequence with another of the same length in every row that contains it. RocksDB computes new
    /// checksums, so checksum verification cannot detect the change.
    /// </summary>
    public static void Replace(string dataDirectory, ReadOnlySpan<byte> oldValue, ReadOnlySpan<byte> newValue)
    {
        var state = Path.Combine(dataDirectory, "member", "state");
        var directory = File.ReadLines(Path.Combine(state, "current"))
            .First(line => line.StartsWith("directory ", StringComparison.Ordinal))["directory ".Length..];
        using var engine = RocksEngine.Open(Path.Combine(state, directory), new());
        var edited = new EngineBatch();
        foreach (var row in engine.Scan(Table.Revisions, ReadOnlyMemory<byte>.Empty, null))
        {
            var at = row.Value.AsSpan().IndexOf(oldValue);
            if (at < 0)
                continue;
            byte[] value = [.. row.Value];
            newValue.CopyTo(value.AsSpan(at));
            edited.Put(Table.Revisions, row.Key, value);
        }

        Assert.True(edited.Operations.Count > 0, "the value has not been flushed to the state files yet");
        engine.Write(edited);
        engine.Flush();
    }
}
