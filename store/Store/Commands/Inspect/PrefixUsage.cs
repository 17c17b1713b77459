using Google.Protobuf;
using Store.Protocol;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Mvccpb;
using Store.State;

namespace Store.Commands.Inspect;

/// <param name="Prefix">With its last slash; of Kubernetes "/registry/pods/".</param>
/// <param name="Bytes">Of keys and their newest values.</param>
sealed record PrefixUsage(string Prefix, long Keys, long Bytes)
{
    const int RowsAtOnce = 1_000;

    /// <summary>Segments of a prefix: a key that begins with a slash has an empty first one.</summary>
    const int Depth = 2;

    /// <summary>The largest first.</summary>
    public static IReadOnlyList<PrefixUsage> Of(StateView view)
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
                    Limit = RowsAtOnce,
                }
            );
            foreach (var row in page.KeyValues)
            {
                var pair = KeyValue.Parser.ParseFrom(row.Span);
                var prefix = PrefixOf(pair.Key.ToStringUtf8());
                var (keys, bytes) = uses.GetValueOrDefault(prefix);
                uses[prefix] = (keys + 1, bytes + pair.Key.Length + pair.Value.Length);
                // The next key that there can be.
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
