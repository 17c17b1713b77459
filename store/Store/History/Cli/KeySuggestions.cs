using Google.Protobuf;
using Grpc.Core;
using Store.Agent;
using Store.Protocol.History;

namespace Store;

/// <summary>What to add where nothing was found under a name: how it was probably meant.</summary>
static class KeySuggestions
{
    /// <summary>With a space before it; empty where nothing fits.</summary>
    /// <param name="missing">The flag of a moment that was not given. The name may have been meant for it.</param>
    public static async Task<string> OfAsync(HistoryQuestion asked, string? missing = null)
    {
        var name = asked.Name;
        try
        {
            if (asked.RangeEnd.IsEmpty && await NewestAsync(asked, asked.Key) is { Count: > 0 } found)
                return ToBeginning(asked, found);
            if (
                name.StartsWith("0x", StringComparison.Ordinal)
                && OtherReadingOf(name) is var other
                && other != asked.Key
                && await NewestAsync(asked, other) is { Count: > 0 }
            )
                return $" Did you mean {ChangeFormat.Key(other)}?";
            if (
                name is [not '/', ..]
                && await NewestAsync(asked, ByteString.CopyFromUtf8("/" + name)) is { Count: > 0 }
            )
                return $" Did you mean /{name}?";
            return missing is not null && asked.RangeEnd.IsEmpty && PointInTimeSyntax.Is(name)
                ? $" Did you mean {missing} {name}?"
                : "";
        }
        catch (Exception exception) when (exception is BackupException or RpcException)
        {
            // Whoever may not look there is told nothing of it.
            return "";
        }
    }

    /// <summary>Text that was taken for bytes, or bytes in small letters.</summary>
    static ByteString OtherReadingOf(string name)
    {
        var text = ByteString.CopyFromUtf8(name);
        return HistoryQuestion.KeyOf(name) == text ? HistoryQuestion.KeyOf("0x" + name[2..].ToUpperInvariant()) : text;
    }

    /// <param name="found">All begin with the name.</param>
    static string ToBeginning(HistoryQuestion asked, Dictionary<ByteString, ChangeKind> found)
    {
        if (found.ContainsKey(asked.Key))
            return "";
        var name = asked.Name;
        var below = ByteString.CopyFromUtf8(name + "/");
        if (found.Keys.Any(key => key.Span.StartsWith(below.Span)))
            return $" There are keys below it: did you mean {name}/?";
        var deleted = found.Values.Count(kind => kind == ChangeKind.Deleted);
        var (count, what) = deleted > 0 ? (deleted, "deleted key") : (found.Count, "key");
        return count == 1
            ? $" 1 {what} begins with this: add --prefix."
            : $" {count} {what}s begin with this: add --prefix.";
    }

    /// <summary>What was done last to the keys that begin so; of the newest changes alone.</summary>
    static async Task<Dictionary<ByteString, ChangeKind>> NewestAsync(HistoryQuestion asked, ByteString beginning)
    {
        var request = new ChangesRequest
        {
            Key = beginning,
            RangeEnd = HistoryQuestion.EndOf(beginning),
            KeysOnly = true,
        };
        var newest = new Dictionary<ByteString, ChangeKind>();
        await foreach (var answer in asked.AskAsync((history, headers) => history.Changes(request, headers)))
        foreach (var change in answer.Changes)
            newest.TryAdd(change.Key, change.Kind);
        return newest;
    }
}
