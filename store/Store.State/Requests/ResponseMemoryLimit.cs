using Store.Protocol.Etcdserverpb;
using Store.State.Mvcc;

namespace Store.State.Requests;

/// <summary>
/// Limits the memory used by the response to the command that is being applied. If no local request is waiting for the
/// response, no rows are collected, and applying the entry needs memory only for its changes.
/// </summary>
/// <remarks>
/// Responses are not part of the replicated state. A command makes the same changes on every member, regardless of the
/// response size limit and of whether a request is waiting for the response.
/// </remarks>
sealed class ResponseMemoryLimit(long maxCost)
{
    public bool IsAwaited { get; private set; }

    public long Remaining { get; private set; }

    /// <summary>The cumulative cost of the rows reserved for all commands.</summary>
    public long TotalReserved { get; private set; }

    /// <summary>Whether rows were omitted, which makes the response unusable.</summary>
    public bool IsExceeded { get; private set; }

    /// <summary>
    /// Whether the response is incomplete because a row could not be read. The command itself does not depend on that
    /// row.
    /// </summary>
    public bool IsCorrupt { get; private set; }

    /// <summary>Resets the limit for the next command.</summary>
    public void Reset(bool isAwaited)
    {
        IsAwaited = isAwaited;
        Remaining = maxCost;
        IsExceeded = false;
        IsCorrupt = false;
    }

    /// <summary>Returns the usage of the current command, whose response is completed by a later entry.</summary>
    public Usage Suspend() => new(Remaining, IsExceeded, IsCorrupt);

    public void Resume(Usage usage, bool isAwaited) =>
        (IsAwaited, (Remaining, IsExceeded, IsCorrupt)) = (isAwaited, usage);

    /// <summary>Abandons the response, so that the command is applied without reading more rows for it.</summary>
    public void AbandonAsCorrupt() => (IsExceeded, IsCorrupt) = (true, true);

    /// <summary>Reserves memory for one row. Returns <c>false</c> if the row must be omitted.</summary>
    public bool Reserve(int keyValueBytes)
    {
        if (!IsAwaited || IsExceeded)
            return false;
        var cost = ResponseCost.ForRow(keyValueBytes);
        Remaining -= cost;
        TotalReserved += cost;
        IsExceeded = Remaining < 0;
        return !IsExceeded;
    }

    /// <summary>
    /// Reserves memory for a range result and builds the response. The range must have been read with
    /// <see cref="Remaining"/> as its memory limit.
    /// </summary>
    public RangeResponse Reserve(RangeResult result)
    {
        if (result.Error == StoreError.ResponseTooLarge)
        {
            IsExceeded = true;
            return new();
        }
        foreach (var keyValue in result.KeyValues)
            Reserve(keyValue.Length);
        return Responses.Range(result);
    }

    public readonly record struct Usage(long Remaining, bool IsExceeded, bool IsCorrupt);
}
