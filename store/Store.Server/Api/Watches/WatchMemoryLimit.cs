namespace Store.Server;

/// <summary>Charges one stream's watchers to its client.</summary>
/// <param name="account">Null: there is no limit.</param>
sealed class WatchMemoryLimit(ConnectionMemory? account)
{
    long counted;

    /// <summary>The client gets no further watchers.</summary>
    public bool IsFull => account?.HasRoom(MemoryUse.LongLived) == false;

    /// <summary>Charges requests that wait. While a client does not read its responses they do not become
    /// watchers.</summary>
    public void Wait(long bytes) => account?.Add(bytes);

    /// <param name="bytes">Of the stream's watchers now.</param>
    public void Count(long bytes)
    {
        if (bytes == counted)
            return;
        account?.Add(bytes - counted);
        counted = bytes;
    }

    /// <summary>Waits while too many of the client's responses are unread. False if its connection is closed.</summary>
    public ValueTask<bool> WaitForReaderAsync(CancellationToken cancellationToken) =>
        account?.WaitForRoomAsync(TimeSpan.MaxValue, cancellationToken) ?? new(true);
}
