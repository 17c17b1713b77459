using Google.Protobuf;
using Grpc.Core;
using Store.Cli.Suggestions;
using Store.Client;
using Store.Client.Times;
using Store.Protocol.History;
using Store.Protocol.Tenants;

namespace Store.Cli.Keys;

/// <summary>Suggests what the user probably meant when a command's argument matches no key.</summary>
static class KeySuggestions
{
    /// <summary>
    /// Returns a suggestion as a sentence with a leading space, or an empty string if there is nothing to suggest.
    /// </summary>
    /// <param name="missingOption">
    /// An option that the user omitted. The command's argument may have been intended as its value.
    /// </param>
    public static async Task<string> FindAsync(HistoryInvocation run, string? missingOption = null)
    {
        var keys = run.Keys;
        var name = run.Keys.Name;
        try
        {
            if (keys.IsSingleKey && await RecentKeysAsync(run, keys.Key) is { Count: > 0 } found)
                return SuggestPrefix(keys, found);
            if (OtherEncoding(keys) is { } other && await RecentKeysAsync(run, other) is { Count: > 0 })
                return Instead(keys, other);
            var absolute = ByteString.CopyFrom([(byte)'/', .. keys.Bytes.Span]);
            if (name is [not '/', ..] && (await RecentKeysAsync(run, absolute)).Count > 0)
                return Instead(keys, absolute);
            return missingOption is not null && keys.IsSingleKey && PointInTimeSyntax.Matches(name)
                ? $" Did you mean {ShellWords.Flag(missingOption, name)}?"
                : await SuggestTenantAsync(run);
        }
        catch (Exception exception) when (exception is ClientException or RpcException)
        {
            // The search for suggestions covers more keys than the command, and the user may not have permission to
            // read them.
            return "";
        }
    }

    /// <summary>
    /// Returns a suggestion like <see cref="FindAsync"/> if the caller is root and the cluster has tenants, because
    /// root does not find a tenant's keys under the names that the tenant uses.
    /// </summary>
    static async Task<string> SuggestTenantAsync(HistoryInvocation run)
    {
        if (run.Connection.Tenant is not null)
            return "";
        try
        {
            var list = await run.Connection.Member.InvokeAsync(
                (channel, headers) =>
                    new TenantService.TenantServiceClient(channel)
                        .ListAsync(new() { Limit = 1 }, headers)
                        .ResponseAsync,
                CancellationToken.None
            );
            return list.Tenants.Count > 0 ? " To select a tenant's keys, add --tenant NAME." : "";
        }
        catch (Exception exception) when (exception is ClientException or RpcException)
        {
            // Only root can list the tenants.
            return "";
        }
    }

    /// <summary>
    /// Returns the other possible interpretation of a key name that starts with 0x. Uppercase hex is reinterpreted as
    /// text, and lowercase hex as bytes. Returns <c>null</c> if the name is not ambiguous.
    /// </summary>
    static ByteString? OtherEncoding(KeySelection keys)
    {
        if (keys.Name is not ['0', 'x', .. var digits])
            return null;
        var text = ByteString.CopyFromUtf8(keys.Name);
        var other = keys.Key == text ? KeySelection.ParseKey("0x" + digits.ToUpperInvariant()) : text;
        return other == keys.Key ? null : other;
    }

    /// <summary>Suggests another key for a single key, and another prefix for a prefix.</summary>
    static string Instead(KeySelection keys, ByteString other)
    {
        var selection = keys.IsSingleKey ? KeySelection.Of(other) : KeySelection.OfPrefix(other);
        return $" Did you mean {SuggestedCommands.Select(selection)}?";
    }

    static string SuggestPrefix(KeySelection keys, Dictionary<ByteString, ChangeKind> found)
    {
        if (found.ContainsKey(keys.Key))
            return "";
        var directory = ByteString.CopyFrom([.. keys.Bytes.Span, (byte)'/']);
        if (found.Keys.Any(key => key.Span.StartsWith(directory.Span)))
            return " Keys exist under this prefix." + Instead(keys with { HasPrefixFlag = true }, directory);
        var deleted = found.Values.Count(kind => kind == ChangeKind.Deleted);
        var (count, noun) = deleted > 0 ? (deleted, "deleted key") : (found.Count, "key");
        return count == 1
            ? $" 1 {noun} has this prefix; add --prefix to select it."
            : $" {count} {noun}s have this prefix; add --prefix to select them.";
    }

    /// <summary>
    /// Returns the recently changed keys that start with the given prefix, and the latest change to each key.
    /// </summary>
    static async Task<Dictionary<ByteString, ChangeKind>> RecentKeysAsync(HistoryInvocation run, ByteString prefix)
    {
        var request = new ChangesRequest
        {
            Key = prefix,
            RangeEnd = KeySelection.PrefixEnd(prefix),
            KeysOnly = true,
        };
        var latest = new Dictionary<ByteString, ChangeKind>();
        await foreach (var change in run.Connection.ChangesAsync(request).SelectMany(response => response.Changes))
            latest.TryAdd(change.Key, change.Kind);
        return latest;
    }
}
