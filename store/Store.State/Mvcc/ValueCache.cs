using System.Numerics;

namespace Store.State;

/// <summary>
/// Keeps encoded rows, mostly the newest, up to a byte budget. A row never changes, so any reader who has its id may
/// take it from here. Rows stand one after the other in slabs of a fixed size. No object stands for a row: the garbage
/// collector sees the slabs alone, and never moves them. The writer alone adds and removes; readers find rows beside
/// it.
/// </summary>
/// <remarks>
/// When there are too many slabs, one is emptied and let go. If much of the space is dead (rows that were replaced) it
/// is the slab with the least life in it, whose rows move on. Else it is the oldest, and of its rows only those move on
/// that were read since they came there: the clock algorithm, a slab at a time. A slab is never used again: readers and
/// events may still hold pieces of it.
/// <para>
/// Rows are found by chains. A reader that stands on a row while the writer takes it out, or moves it, goes on with
/// whatever is behind it then. At worst it misses a row that is here, and asks the engine.
/// </para>
/// </remarks>
sealed class ValueCache
{
    /// <summary>More than the collector moves (85,000 bytes), little enough that a slab is emptied within a
    /// millisecond.</summary>
    const int SlabBytesMax = 256 << 10;

    /// <summary>When everything has been read lately nothing would be given up: the slab after so many is, so that no
    /// write pays for the whole cache.</summary>
    const int TurnsMax = 4;

    const int SlabsMin = 8;

    /// <summary>A row that takes more than this part of a slab has a slab of its own, and is never moved.</summary>
    const int LargePart = 4;

    /// <summary>So many bytes of budget have a chain of their own: about a small row.</summary>
    const int BytesOfChain = 256;

    /// <summary>With less of the space alive than this share, rows are moved rather than given up.</summary>
    const double CrowdedShare = 0.75;

    readonly long bytesMax;
    readonly int slabBytes;
    readonly LinkedList<RowSlab> slabs = new();
    readonly RowLink[] chains;

    /// <summary>The slabs by <see cref="RowPlace.Slot"/>. The first slot stays empty.</summary>
    readonly RowSlab?[] slots;
    readonly Stack<int> freeSlots;
    long serial;
    RowSlab? filling;

    public ValueCache(long bytesMax)
    {
        this.bytesMax = bytesMax;
        slabBytes = (int)Math.Min(SlabBytesMax, bytesMax / SlabsMin);
        chains = new RowLink[BitOperations.RoundUpToPowerOf2((ulong)Math.Clamp(bytesMax / BytesOfChain, 1, 1 << 24))];
        // Some more than fit: a slab is made before another is let go.
        slots = new RowSlab?[(bytesMax / Math.Max(1, slabBytes) + SlabsMin) * LargePart];
        freeSlots = new(Enumerable.Range(1, slots.Length - 1));
    }

    /// <summary>Of all slabs.</summary>
    public long Bytes { get; private set; }

    /// <summary>Of all slabs that there have been.</summary>
    public long TakenBytes { get; private set; }

    /// <summary>Of the rows in them that have not been replaced.</summary>
    long Live { get; set; }

    /// <summary>The budget, or less where half of the space would be dead.</summary>
    long Allowed => Math.Min(bytesMax, Math.Max(slabBytes * SlabsMin, 2 * Live));

    /// <summary>For readers, and for the writer.</summary>
    public ReadOnlyMemory<byte>? Find(RowId id)
    {
        if (At(id, out var offset) is not { } slab)
            return null;
        ref var header = ref slab.HeaderAt(offset);
        if (!header.Referenced)
            header.Referenced = true;
        return slab.RowAt(offset);
    }

    /// <summary>Memory for a row that is about to be written. The caller fills it and calls
    /// <see cref="Add"/>.</summary>
    public ReservedRow Reserve(RowId id, int length)
    {
        var space = RowSlab.SpaceFor(length);
        if (space > bytesMax)
            return new(GC.AllocateUninitializedArray<byte>(length), null, 0);
        if (!IsLarge(space) && (filling is null || filling.Capacity - filling.Used < space))
            filling = NewSlab(slabBytes);
        var slab = IsLarge(space) ? NewSlab(space) : filling!;
        var offset = slab.Take(id, length);
        return new(slab.RowAt(offset), slab, offset);
    }

    public void Add(in ReservedRow row)
    {
        if (row.Slab is not { } slab)
            return;
        Enter(slab, row.Offset);
        // Dead space within the budget can wait for the next writes: after a large deletion all slabs are dead.
        for (var turn = 1; slabs.Count > 1 && Bytes > (turn <= TurnsMax ? Allowed : bytesMax); turn++)
            Turn(slab, mayMove: turn < TurnsMax);
    }

    /// <summary>Takes in a copy of a row that stands elsewhere.</summary>
    public void AddCopy(RowId id, ReadOnlyMemory<byte> row)
    {
        if (RowSlab.SpaceFor(row.Length) <= bytesMax && At(id, out _) is null)
            Add(Copy(id, row));
    }

    /// <summary>A newer change has replaced the row. It can still be read here, but nothing is done to keep
    /// it.</summary>
    /// <returns>The row if it is here.</returns>
    public ReadOnlyMemory<byte>? Supersede(RowId id)
    {
        if (At(id, out var offset) is not { } slab)
            return null;
        ref var header = ref slab.HeaderAt(offset);
        if (!header.Superseded)
            Count(slab, -RowSlab.SpaceFor(header.Length));
        header.Superseded = true;
        return slab.RowAt(offset);
    }

    /// <summary>Empties a slab, but for the one that was just written to.</summary>
    void Turn(RowSlab spared, bool mayMove)
    {
        var crowded = Live > bytesMax * CrowdedShare;
        var victim = (crowded ? Oldest(spared) : Emptiest(spared))!;
        var slab = victim.Value;
        slabs.Remove(victim);
        Bytes -= slab.Capacity;
        Live -= slab.Live;
        if (ReferenceEquals(filling, slab))
            filling = null;
        for (var offset = 0; offset < slab.Used; )
        {
            var header = slab.HeaderAt(offset);
            var space = RowSlab.SpaceFor(header.Length);
            Leave(slab.Start.At(offset), header);
            if (!header.Superseded && mayMove && (!crowded || header.Referenced) && !IsLarge(space))
            {
                var moved = Copy(header.Id, slab.RowAt(offset));
                Enter(moved.Slab!, moved.Offset);
            }
            offset += space;
        }
        slots[slab.Start.Slot] = null;
        freeSlots.Push(slab.Start.Slot);
    }

    ReservedRow Copy(RowId id, ReadOnlyMemory<byte> row)
    {
        var copy = Reserve(id, row.Length);
        row.CopyTo(copy.Bytes);
        return copy;
    }

    RowSlab NewSlab(int capacity)
    {
        var slab = new RowSlab(capacity, RowPlace.StartOf(freeSlots.Pop(), ++serial));
        slots[slab.Start.Slot] = slab;
        slabs.AddLast(slab);
        Bytes += capacity;
        TakenBytes += capacity;
        return slab;
    }

    RowSlab? At(RowId id, out int offset)
    {
        for (var place = ChainOf(id).Place; slots[place.Slot] is { } slab && slab.Start == place.Start; )
        {
            offset = place.Offset;
            ref var header = ref slab.HeaderAt(offset);
            if (header.Id == id)
                return slab;
            place = header.Next.Place;
        }
        offset = 0;
        return null;
    }

    void Enter(RowSlab slab, int offset)
    {
        ref var header = ref slab.HeaderAt(offset);
        Count(slab, RowSlab.SpaceFor(header.Length));
        ref var chain = ref ChainOf(header.Id);
        header.Next.Place = chain.Place;
        chain.Place = slab.Start.At(offset);
    }

    void Leave(RowPlace place, in RowHeader header)
    {
        ref var link = ref ChainOf(header.Id);
        while (link.Place != place)
            link = ref slots[link.Place.Slot]!.HeaderAt(link.Place.Offset).Next;
        link.Place = header.Next.Place;
    }

    void Count(RowSlab slab, int liveBytes)
    {
        slab.Live += liveBytes;
        Live += liveBytes;
    }

    ref RowLink ChainOf(RowId id) =>
        ref chains[((ulong)id.Main.Value + (ulong)id.Sub * 0x9E3779B97F4A7C15) & (ulong)(chains.Length - 1)];

    bool IsLarge(int space) => space > slabBytes / LargePart;

    LinkedListNode<RowSlab>? Oldest(RowSlab spared) =>
        slabs.First is { } first && ReferenceEquals(first.Value, spared) ? first.Next : slabs.First;

    LinkedListNode<RowSlab>? Emptiest(RowSlab spared)
    {
        LinkedListNode<RowSlab>? emptiest = null;
        for (var node = slabs.First; node is not null; node = node.Next)
        {
            if (ReferenceEquals(node.Value, spared))
                continue;
            if (emptiest is null || node.Value.LiveShare < emptiest.Value.LiveShare)
                emptiest = node;
        }
        return emptiest;
    }
}

/// <param name="Slab">Null for a row that would not fit into the empty cache.</param>
readonly record struct ReservedRow(Memory<byte> Bytes, RowSlab? Slab, int Offset);
