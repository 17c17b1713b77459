using Google.Protobuf;
using Grpc.Core;
using Store.Cli.Connections;
using Store.Client;
using Store.Protocol;
using Store.Protocol.History;

namespace Store.Cli.Keys;

/// <summary>
/// Restores only some of the deleted keys of a range, for --until and --shallow. A member restores whole ranges, so the
/// range is divided at each deleted key that is not selected. Without such keys, the restore is one revision.
/// </summary>
/// <param name="request">The restore of all deleted keys in the range.</param>
sealed class DeletedKeysUndo(MemberConnection connection, RestoreRequest request, IReadOnlySet<ByteString> selected)
{
    /// <summary>The first and the last key of each part of the latest plan.</summary>
    readonly List<(ByteString First, ByteString Last)> parts = [];

    RestoreTotals plannedTotals = new();

    public int Revisions => parts.Count;

    /// <summary>Returns the keys that existed at one point in time but not at another, and its revision.</summary>
    /// <param name="until">The second point in time, or <c>null</c> for the present.</param>
    /// <param name="isShallow">Whether to omit the keys that have a slash after the prefix.</param>
    public static async Task<(HashSet<ByteString> Keys, PointInTime At)> FindAsync(
        MemberConnection connection,
        KeySelection range,
        PointInTime at,
        PointInTime? until,
        bool isShallow
    )
    {
        var query = new DifferenceRequest
        {
            Key = range.Key,
            RangeEnd = range.RangeEnd,
            From = at,
            To = until,
        };
        var prefixLength = range.Bytes.Length;
        HashSet<ByteString> keys = [];
        await foreach (var response in connection.DifferenceAsync(query))
        {
            if (response.From is { } from)
                at = new() { Revision = from.Revision };
            foreach (var change in response.Changes.Where(change => change.Kind == ChangeKind.Deleted))
                if (!isShallow || !change.Key.Span[prefixLength..].Contains((byte)'/'))
                    keys.Add(change.Key);
        }
        return (keys, at);
    }

    public IAsyncEnumerable<RestoreResponse> SendAsync(KeyUndoStep step, long planned) =>
        step switch
        {
            KeyUndoStep.Plan => PlanAsync(),
            KeyUndoStep.Check => parts
                .ToAsyncEnumerable()
                .SelectMany(part => connection.RestoreAsync(new(RequestFor(part, planned)) { CheckOnly = true })),
            _ => ApplyAsync(planned),
        };

    async IAsyncEnumerable<RestoreResponse> PlanAsync()
    {
        parts.Clear();
        var continuesPart = false;
        var recreated = 0;
        await foreach (var response in connection.RestoreAsync(new(request) { DryRun = true }))
        {
            var changes = response.Changes.ToList();
            response.Changes.Clear();
            foreach (var change in changes)
            {
                var isSelected = selected.Contains(change.Key);
                if (isSelected && continuesPart)
                    parts[^1] = (parts[^1].First, change.Key);
                else if (isSelected)
                    parts.Add((change.Key, change.Key));
                if (isSelected)
                    response.Changes.Add(change);
                continuesPart = isSelected;
            }
            recreated += response.Changes.Count;
            response.Totals?.Recreated = recreated;
            plannedTotals = response.Totals ?? plannedTotals;
            yield return response;
        }
    }

    /// <summary>Yields one response for all parts. As from a member, it has no totals if a part has failed.</summary>
    async IAsyncEnumerable<RestoreResponse> ApplyAsync(long planned)
    {
        var result = new RestoreResponse { Totals = new(plannedTotals) { Recreated = 0 } };
        string? failure = null;
        try
        {
            foreach (var part in parts)
            await foreach (var response in connection.RestoreAsync(RequestFor(part, planned)))
            {
                result.Header = response.Header ?? result.Header;
                result.To = response.To ?? result.To;
                result.Revisions.AddRange(response.Revisions);
                result.Totals.Recreated += response.Totals?.Recreated ?? 0;
            }
        }
        catch (Exception exception) when (exception is ClientException or RpcException && result.Revisions.Count > 0)
        {
            failure = exception.Message;
            result.Totals = null;
        }
        yield return result;
        if (failure is not null)
            throw new ConfigurationException($"{failure}; run the command again to restore the remaining keys");
    }

    /// <summary>The member rejects the request if a key in the part was deleted after the plan.</summary>
    RestoreRequest RequestFor((ByteString First, ByteString Last) part, long planned) =>
        new(request)
        {
            Key = part.First,
            RangeEnd = ByteString.CopyFrom([.. part.Last.Span, 0]),
            PlannedRevision = planned,
        };
}
