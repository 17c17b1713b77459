namespace Store.Raft.Log;

/// <summary>
/// The in-memory Raft log. It is a ring buffer of the entries that follow the last snapshot or compaction point. The
/// term of the entry at that point is also retained. The cost of appending and compacting does not depend on the number
/// of retained entries. Entry sizes are stored as prefix sums, so a batch of a given size can be found by binary
/// search.
/// </summary>
sealed class RaftLog
{
    const int MinCapacity = 256;

    Entry[] entries = new Entry[MinCapacity];

    /// <summary>
    /// The running totals of entry sizes. Each slot contains the total for all entries since the node started, up to
    /// and including the entry in that slot.
    /// </summary>
    Sums[] sums = new Sums[MinCapacity];
    readonly EntryFootprint footprint = new();
    readonly CompactedTerms compacted = new();
    int head;
    int count;
    Sums sumsAtStart;
    Entry[] lastSlice = [];

    public RaftLog(SnapshotMetadata start, IReadOnlyList<Entry> entries)
    {
        StartIndex = start.Index;
        StartTerm = start.Term;
        compacted.Restart(StartIndex, StartTerm);
        Append(entries, 0);
    }

    /// <summary>The index before the first entry.</summary>
    public LogIndex StartIndex { get; private set; }

    public Term StartTerm { get; private set; }

    public LogIndex FirstIndex => StartIndex.Next;

    public LogIndex LastIndex => StartIndex + (ulong)count;

    public Term LastTerm => count == 0 ? StartTerm : entries[Slot(count - 1)].Term;

    public Entry this[LogIndex index]
    {
        get
        {
            Invariant.Require(index > StartIndex && index <= LastIndex);
            return entries[SlotOf(index)];
        }
    }

    /// <summary>
    /// Returns the term of the entry at <paramref name="index"/>, or <c>null</c> if the index is before the start or
    /// past the end of the log.
    /// </summary>
    public Term? TermAt(LogIndex index)
    {
        if (index == StartIndex)
            return StartTerm;
        return index > StartIndex && index <= LastIndex ? entries[SlotOf(index)].Term : null;
    }

    /// <summary>Like <see cref="TermAt"/>, but also covers the entries that were compacted since the start.</summary>
    public Term? KnownTermAt(LogIndex index) => index < StartIndex ? compacted.At(index) : TermAt(index);

    /// <summary>
    /// Returns the total size in bytes of the entries in a range. The range excludes the <paramref name="after"/> index
    /// and includes the <paramref name="through"/> index.
    /// </summary>
    public long BytesBetween(LogIndex after, LogIndex through) =>
        through > after ? BytesThrough(through) - BytesThrough(after) : 0;

    /// <summary>Returns the number of bytes of memory retained by the entries after the given index.</summary>
    public long MemoryAfter(LogIndex after) =>
        after < LastIndex ? SumsThrough(LastIndex).Memory - SumsThrough(after).Memory : 0;

    /// <summary>Returns the lowest index for which <see cref="MemoryAfter"/> does not exceed the limit.</summary>
    public LogIndex StartWithin(long maxMemory)
    {
        var low = StartIndex.Value;
        var high = MemoryAfter(StartIndex) <= maxMemory ? StartIndex.Value : LastIndex.Value;
        while (low < high)
        {
            var middle = low + ((high - low) / 2);
            if (MemoryAfter(new(middle)) <= maxMemory)
                high = middle;
            else
                low = middle + 1;
        }
        return new(low);
    }

    /// <summary>
    /// Finds the longest range of entries that ends at the <paramref name="through"/> index and fits within both the
    /// entry limit and the byte limit. Returns the index before the first entry of that range. The range always
    /// includes at least one entry.
    /// </summary>
    public LogIndex StartOfLast(LogIndex through, ulong maxEntries, long maxBytes)
    {
        if (through <= StartIndex)
            return StartIndex;
        var low = Math.Max(StartIndex.Value, (through - maxEntries).Value);
        var high = through.Value - 1;
        while (low < high)
        {
            var middle = low + ((high - low) / 2);
            if (BytesBetween(new(middle), through) <= maxBytes)
                high = middle;
            else
                low = middle + 1;
        }
        return new(Math.Min(low, through.Value - 1));
    }

    /// <summary>
    /// Returns whether another member's log is at least as up to date as this log. The last terms are compared first,
    /// and then the lengths (Raft §5.4.1).
    /// </summary>
    public bool IsUpToDate(LogIndex lastIndex, Term lastTerm) =>
        lastTerm > LastTerm || (lastTerm == LastTerm && lastIndex >= LastIndex);

    public void Append(Entry entry)
    {
        Invariant.Require(entry.Index == LastIndex.Next && entry.Term >= LastTerm);
        if (count == entries.Length)
            Resize(entries.Length * 2);
        var before = SumsThrough(LastIndex);
        var slot = Slot(count++);
        entries[slot] = entry;
        sums[slot] = new(before.Bytes + entry.SizeBytes, before.Memory + footprint.Add(entry));
    }

    public void Append(IReadOnlyList<Entry> entries, int offset)
    {
        for (var i = offset; i < entries.Count; i++)
            Append(entries[i]);
    }

    /// <summary>Removes the entry at the given index and all later entries.</summary>
    public void Truncate(LogIndex from)
    {
        Invariant.Require(from > StartIndex);
        while (LastIndex >= from)
            entries[Slot(--count)] = null!;
        lastSlice = [];
    }

    /// <summary>
    /// Discards all entries up to and including the given index. Only their terms are retained.
    /// </summary>
    public void Compact(LogIndex upTo)
    {
        if (upTo <= StartIndex)
            return;
        var term = this[upTo].Term;
        var discardedSums = SumsThrough(upTo);
        var discarded = (int)(upTo.Value - StartIndex.Value);
        for (var i = 0; i < discarded; i++)
        {
            compacted.Add(entries[Slot(i)]);
            entries[Slot(i)] = null!;
        }
        head = Slot(discarded);
        count -= discarded;
        StartIndex = upTo;
        StartTerm = term;
        sumsAtStart = discardedSums;
        lastSlice = [];
        if (entries.Length > MinCapacity && count < entries.Length / 4)
            Resize(entries.Length / 2);
    }

    /// <summary>Discards all entries and resets the start of the log to the snapshot.</summary>
    public void Restart(SnapshotMetadata snapshot)
    {
        Array.Clear(entries);
        head = 0;
        count = 0;
        lastSlice = [];
        StartIndex = snapshot.Index;
        StartTerm = snapshot.Term;
        compacted.Restart(StartIndex, StartTerm);
    }

    /// <summary>
    /// Returns the entries in an inclusive index range, limited to a total size of <paramref name="maxBytes"/>. At
    /// least one entry is always returned. Replication and local persistence usually need the same recent entries, so
    /// the last result is cached and shared. Callers must not modify the returned array.
    /// </summary>
    public Entry[] Slice(LogIndex from, LogIndex through, long maxBytes)
    {
        if (from > through)
            return [];
        Invariant.Require(from > StartIndex && through <= LastIndex);
        var last = LastWithin(from, through, maxBytes);
        var length = (int)(last.Value - from.Value) + 1;
        if (lastSlice.Length == length && lastSlice[0].Index == from)
            return lastSlice;

        var slice = new Entry[length];
        var start = SlotOf(from);
        var contiguous = Math.Min(length, entries.Length - start);
        Array.Copy(entries, start, slice, 0, contiguous);
        Array.Copy(entries, 0, slice, contiguous, length - contiguous);
        return lastSlice = slice;
    }

    /// <summary>
    /// Returns the offset of the first given entry that is missing from this log or has a different term. If all
    /// entries match, returns the number of entries.
    /// </summary>
    public int FindConflict(IReadOnlyList<Entry> entries)
    {
        if (entries.Count == 0 || entries[0].Index > LastIndex)
            return 0;
        for (var i = 0; i < entries.Count; i++)
        {
            if (TermAt(entries[i].Index) != entries[i].Term)
                return i;
        }
        return entries.Count;
    }

    /// <summary>
    /// Searches backward from the given index for the first entry whose term does not exceed the given term, and
    /// returns the index and term of that entry. Terms never decrease along a log, so the leader's and follower's logs
    /// cannot match at any skipped index. A single round trip can therefore skip all terms that the other log lacks.
    /// For example, a leader whose entries have the terms [1, 3, 3, 3, 3] probes index 5, which has term 3. A follower
    /// with the terms [1, 3, 3, 4, 4] responds with index 3 and term 3, which is where the logs match. The search stops
    /// at the first entry whose term is known.
    /// </summary>
    public (LogIndex Index, Term Term) LastNotAfter(LogIndex from, Term term)
    {
        from = LogIndex.Min(from, LastIndex);
        if (from < compacted.First)
            return (from, Term.Zero);
        var low = compacted.First.Value;
        var high = from.Value;
        while (low < high)
        {
            var middle = high - ((high - low) / 2);
            if (KnownTermAt(new(middle)) <= term)
                low = middle;
            else
                high = middle - 1;
        }
        return (new(low), KnownTermAt(new(low))!.Value);
    }

    LogIndex LastWithin(LogIndex from, LogIndex through, long maxBytes)
    {
        var limit = BytesThrough(from - 1) + maxBytes;
        if (BytesThrough(through) <= limit)
            return through;
        var low = from.Value;
        var high = through.Value;
        while (low < high)
        {
            var middle = high - ((high - low) / 2);
            if (BytesThrough(new(middle)) <= limit)
                low = middle;
            else
                high = middle - 1;
        }
        return new(low);
    }

    long BytesThrough(LogIndex index) => SumsThrough(index).Bytes;

    Sums SumsThrough(LogIndex index) => index <= StartIndex ? sumsAtStart : sums[SlotOf(index)];

    int SlotOf(LogIndex index) => Slot((int)(index.Value - StartIndex.Value) - 1);

    int Slot(int position) => (head + position) & (entries.Length - 1);

    void Resize(int capacity)
    {
        var entries = new Entry[capacity];
        var sums = new Sums[capacity];
        for (var i = 0; i < count; i++)
            (entries[i], sums[i]) = (this.entries[Slot(i)], this.sums[Slot(i)]);
        this.entries = entries;
        this.sums = sums;
        head = 0;
    }

    /// <summary>The cumulative sizes of a log prefix.</summary>
    /// <param name="Bytes">The sum of <see cref="Entry.SizeBytes"/>.</param>
    /// <param name="Memory">The sum of the memory estimates from <see cref="EntryFootprint"/>.</param>
    readonly record struct Sums(long Bytes, long Memory);
}
