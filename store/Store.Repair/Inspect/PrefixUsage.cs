using Google.Protobuf;
using Store.Protocol;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Mvccpb;
using Store.State.Views;

namespace Store.Repair.Inspect;

/// <summary>Describes the number and size of the keys under one prefix.</summary>
/// <param name="Prefix">The prefix including its trailing slash, such as "/registry/pods/" for Kubernetes.</param>
/// <param name="Bytes">The total size of the keys and their latest values.</param>
sealed record PrefixUsage(string Prefix, long Keys, long Bytes)
{
    const int PageSize = 1_000;

    /// <summary>
    /// The number of path segments in a prefix, not counting the empty segment before a leading slash.
    /// </summary>
    const int Depth = 2;

    /// <summary>Returns the usage of every prefix, largest first.</summary>
    public static IReadOnlyList<PrefixUsage> Measure(StateView view)
    {
        var uses = new Dictionary<string, (long Keys, long Bytes)>(StringComparer.Ordinal);
        var from = ByteString.CopyFrom(0);
        while (true)
        {
            var page = view.Range(
                new RangeRequest
                {
                    Key = from,
                    RangeEnd = ByteString.CopyFrom(0),
                    Limit = PageSize,
                    Revision = view.CompleteRevision.Value,
                }
            );
            foreach (var row in page.KeyValues)
            {
                var pair = KeyValue.Parser.ParseFrom(row.Span);
                var prefix = view.Auth.Tenants.OwnerOf(pair.Key.Span) is { IsRoleTenant: false } tenant
                    ? $"{PrefixOf(tenant.Keyspace.ToClient(pair.Key).ToStringUtf8())} of tenant {tenant.Name}"
                    : PrefixOf(pair.Key.ToStringUtf8());
                var (keys, bytes) = uses.GetValueOrDefault(prefix);
                uses[prefix] = (keys + 1, bytes + pair.Key.Length + pair.Value.Length);
                // Appending a zero byte yields the smallest key after this one.
                from = ByteString.CopyFrom([.. pair.Key.Span, 0]);
            }
            if (!page.More)
                break;
        }
        return
        [
            .. uses.Select(use => new PrefixUsage(ControlCharacters.Escape(use.Key), use.Value.Keys, use.Value.Bytes))
                .OrderByDescending(use => use.Bytes),
        ];
    }

    internal static string PrefixOf(string key)
    {
        var end = 0;
        for (var segment = 0; segment < Depth + (key.StartsWith('/') ? 1 : 0); segment++)
        {
            var slash = key.IndexOf('/', end);
            if (slash < 0)
                break;
            end = slash + 1;
        }
        return end == 0 ? "(no slash)" : key[..end];
    }
}
