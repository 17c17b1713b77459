using Google.Protobuf;
using Store.Protocol.History;
using Store.State.History;
using Store.State.Keyspaces;
using static Store.Protocol.History.UsageRequest.Types;

namespace Store.History.Activity;

/// <summary>Adds up the keys and bytes of a range by prefix, resource type or namespace.</summary>
sealed class UsageCounter(UsageRequest request)
{
    /// <summary>The maximum memory use of the entries.</summary>
    public const int MemoryBytes = 24 << 20;

    const int DefaultLimit = 100,
        MaxLimit = 1_000,
        MaxPrefixBytes = 1_024;

    /// <summary>
    /// The number of entries at which the smaller half is dropped. The keys under one prefix are adjacent, so the
    /// largest prefixes are always exact. Namespaces are exact up to twice the number that Kubernetes supports.
    /// </summary>
    readonly int maxEntries = request.By == Grouping.Prefix ? 2 * MaxLimit : 20_000;
    readonly ByteString prefix = ByteString.CopyFrom(request.Key.Span is [.. var start, 0] ? start : request.Key.Span);
    readonly UsageEntry total = new();
    Dictionary<(ByteString Prefix, string Name), UsageEntry> entries = [];

    public int Count(in KeyHistory history, byte[] key, KeyDirectory directory)
    {
        if (!Matches(directory))
            return 0;
        var entry = EntryOf(
            request.By switch
            {
                Grouping.Resource => (ByteString.Empty, directory.Resource!.ToString()),
                Grouping.Namespace => (ByteString.Empty, directory.Namespace),
                _ => (ChildOf(key), ""),
            }
        );
        var bytes = Keyspace.WithoutPrefix(key).Length + history.ValueBytes;
        entry.Keys = entry.Keys + 1;
        entry.Bytes = entry.Bytes + bytes;
        total.Keys = total.Keys + 1;
        total.Bytes = total.Bytes + bytes;
        return 2;
    }

    public UsageResponse Result() =>
        new()
        {
            Entries = { Largest(request.Limit <= 0 ? DefaultLimit : (int)Math.Min(request.Limit, MaxLimit)) },
            Total = total,
        };

    bool Matches(KeyDirectory directory) =>
        (directory.Resource is not null || request.By == Grouping.Prefix)
        && (request.Namespace.Length == 0 || request.Namespace == directory.Namespace)
        && (request.Resource.Length == 0 || request.Resource == directory.Resource?.ToString());

    ByteString ChildOf(ReadOnlySpan<byte> key)
    {
        var child = KeyScanner.ChildOf(
            key,
            key.StartsWith(prefix.Span) ? prefix.Length : KeyScanner.TenantPrefixLength(key)
        );
        return ByteString.CopyFrom(child[..Math.Min(child.Length, MaxPrefixBytes)]);
    }

    UsageEntry EntryOf((ByteString Prefix, string Name) id)
    {
        if (entries.TryGetValue(id, out var entry))
            return entry;
        if (entries.Count == maxEntries)
            entries = Largest(maxEntries / 2).ToDictionary(kept => (kept.Prefix, kept.Name));
        return entries[id] = new() { Prefix = id.Prefix, Name = id.Name };
    }

    IEnumerable<UsageEntry> Largest(int count) => entries.Values.OrderByDescending(entry => entry.Bytes).Take(count);
}
