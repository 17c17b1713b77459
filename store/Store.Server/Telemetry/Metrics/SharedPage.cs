namespace Store.Server;

/// <summary>A page that takes processor time to make. One is made at a time, for all who have asked by then: hundreds
/// at once would leave nothing to the log, and cost a leader its leadership.</summary>
sealed class SharedPage(Func<ReadOnlyMemory<byte>> make)
{
    readonly Admission turns = new(new(1, 1, 1, 0), TimeProvider.System);
    readonly Share askers = new();
    ReadOnlyMemory<byte>? last;

    /// <summary>How many pages were begun.</summary>
    long begun;

    public async Task<ReadOnlyMemory<byte>> GetAsync(CancellationToken cancellationToken)
    {
        var before = Volatile.Read(ref begun);
        using var turn = await turns.EnterAsync(askers, 1, cancellationToken);
        // Begun after this caller had asked: nothing on it is older than the question.
        if (begun > before && last is { } page)
            return page;
        Volatile.Write(ref begun, begun + 1);
        // Not beside the next one.
        last = null;
        var made = make();
        last = made;
        return made;
    }
}
