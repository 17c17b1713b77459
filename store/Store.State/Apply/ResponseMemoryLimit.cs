using Store.Protocol.Etcdserverpb;

namespace Store.State;

/// <summary>Estimates the memory of the rows in a response, within a factor of two.</summary>
static class ResponseCost
{
    /// <summary>The objects around one row.</summary>
    public const long Row = 200;

    /// <summary>A row that is known but not read.</summary>
    public const long Found = 64;

    /// <summary>A message holds the row, and the connection's buffer holds it once more.</summary>
    public static long Of(int keyValueBytes) => Row + 2L * keyValueBytes;
}

/// <summary>
/// Bounds the memory of the response to the command that is being applied. If no local request waits for the response,
/// no rows are collected, so an entry never needs more memory than its changes.
/// </summary>
/// <remarks>Answers are no part of the state: what a command changes is the same on every member, whoever waits for it
/// and whatever it may take.</remarks>
sealed class ResponseMemoryLimit(long costMax)
{
    public bool IsAwaited { get; private set; }

    public long Left { get; private set; }

    /// <summary>The cost of the rows that were taken for all commands so far.</summary>
    public long TotalTaken { get; private set; }

    /// <summary>Something was left out: the answer is worth nothing.</summary>
    public bool IsExceeded { get; private set; }

    /// <summary>A row that only the response needs could not be read.</summary>
    public bool IsCorrupt { get; private set; }

    /// <summary>For the next command.</summary>
    public void Open(bool isAwaited) => (IsAwaited, Left, IsExceeded, IsCorrupt) = (isAwaited, costMax, false, false);

    /// <summary>Gives up the response, so that the command is applied without reading more rows for it.</summary>
    public void AbandonAsCorrupt() => (IsExceeded, IsCorrupt) = (true, true);

    /// <summary>False: leave the row out.</summary>
    public bool Take(int keyValueBytes)
    {
        if (!IsAwaited || IsExceeded)
            return false;
        var cost = ResponseCost.Of(keyValueBytes);
        Left -= cost;
        TotalTaken += cost;
        IsExceeded = Left < 0;
        return !IsExceeded;
    }

    /// <summary>The response to a range that was read with <see cref="Left"/> as its bound.</summary>
    public RangeResponse Take(RangeResult result)
    {
        if (result.Error == StoreError.AnswerTooLarge)
        {
            IsExceeded = true;
            return new();
        }
        foreach (var keyValue in result.KeyValues)
            Take(keyValue.Length);
        return Responses.Range(result);
    }
}
