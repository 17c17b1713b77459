namespace Store.Rpc.FlowControl;

/// <summary>
/// Lends watchers the memory that nothing else needs. What cannot be lent, or is recalled, is charged to the watcher's
/// client in <see cref="ClientMemory"/>, which rejects new watchers and closes connections. This class is thread-safe.
/// </summary>
public sealed class WatcherMemory
{
    readonly Lock gate = new();
    readonly HashSet<Account> borrowers = [];
    long lentBytes;

    /// <summary>Returns how much may be lent at the moment.</summary>
    public Func<long> Limit { get; set; } = static () => 0;

    public long LentBytes => Volatile.Read(ref lentBytes);

    /// <summary>Opens the account of one stream, which must end with a size of zero.</summary>
    public Account Open(ConnectionMemory connection) => new(this, connection);

    /// <summary>Recalls what exceeds the limit, starting with the largest loans.</summary>
    public void Recall()
    {
        lock (gate)
        {
            var limit = Limit();
            if (lentBytes <= limit)
                return;
            foreach (var account in borrowers.OrderByDescending(account => account.Borrowed).ToList())
                account.Settle(account.Bytes, account.Borrowed - Math.Clamp(lentBytes - limit, 0, account.Borrowed));
        }
    }

    /// <summary>The memory of the watchers of one stream.</summary>
    public sealed class Account(WatcherMemory lender, ConnectionMemory connection)
    {
        internal long Bytes { get; private set; }

        internal long Borrowed { get; private set; }

        /// <summary>Sets the size of the watchers. Only one thread may call this method at a time.</summary>
        public void Resize(long bytes)
        {
            if (bytes == Bytes)
                return;
            lock (lender.gate)
                Settle(bytes, Math.Min(bytes, Borrowed + Math.Max(0, lender.Limit() - lender.lentBytes)));
        }

        internal void Settle(long bytes, long borrowed)
        {
            connection.Add(bytes - borrowed - (Bytes - Borrowed));
            Volatile.Write(ref lender.lentBytes, lender.lentBytes + borrowed - Borrowed);
            (Bytes, Borrowed) = (bytes, borrowed);
            if (borrowed > 0)
                lender.borrowers.Add(this);
            else
                lender.borrowers.Remove(this);
        }
    }
}
