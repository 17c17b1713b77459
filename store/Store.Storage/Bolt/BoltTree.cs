using System.Buffers;
using Store.Raft;

namespace Store.Storage.Bolt;

/// <summary>
/// Bulk-loads a B+tree from sorted elements. Each leaf or branch page is emitted as soon as it is full, so only one
/// partial page per level is kept in memory, regardless of the number of elements.
/// </summary>
/// <param name="allocatePages">Allocates the given number of consecutive pages and returns the first ID.</param>
/// <param name="shouldRender">Returns whether page contents are needed in addition to their IDs.</param>
sealed class BoltTree(Func<int, ulong> allocatePages, Func<bool> shouldRender)
{
    readonly List<BoltPage> levels = [new(BoltFormat.LeafPage)];
    readonly Queue<ArraySegment<byte>> finished = new();
    ArraySegment<byte> dequeued;

    /// <summary>The ID of the root page, which is set by <see cref="Finish"/>.</summary>
    internal ulong Root { get; private set; }

    internal void Add(in BoltElement element) => Add(0, element);

    /// <summary>Dequeues the next finished page.</summary>
    /// <param name="pages">
    /// The page data, which is valid only until the next call. The buffers are pooled so that a snapshot does not
    /// trigger garbage collections, which pause all requests.
    /// </param>
    internal bool TryDequeue(out ReadOnlyMemory<byte> pages)
    {
        if (dequeued.Array is { } former)
            ArrayPool<byte>.Shared.Return(former);
        var hasPage = finished.TryDequeue(out dequeued);
        pages = dequeued;
        return hasPage;
    }

    internal void Finish()
    {
        for (var level = 0; level < levels.Count - 1; level++)
            FinishPage(level);
        // If the top branch has only one child, that child becomes the root.
        var top = levels[^1];
        Root = levels.Count > 1 && top.Count == 1 ? top.FirstChild : Write(top);
    }

    void Add(int level, in BoltElement element)
    {
        if (level == levels.Count)
            levels.Add(new(BoltFormat.BranchPage));
        // A branch page must have at least two children, or the tree would keep adding levels. This case arises with
        // long keys, such as user and role names.
        if (!levels[level].Fits(element) && (level == 0 || levels[level].Count > 1))
            FinishPage(level);
        levels[level].Add(element);
    }

    void FinishPage(int level)
    {
        var page = levels[level];
        Invariant.Require(page.Count > 0);
        var first = page.FirstKey;
        Add(level + 1, new(first, default, 0, Write(page)));
    }

    ulong Write(BoltPage page)
    {
        var id = allocatePages(page.Pages);
        if (shouldRender())
        {
            var bytes = page.Pages * BoltPage.Bytes;
            var image = new ArraySegment<byte>(ArrayPool<byte>.Shared.Rent(bytes), 0, bytes);
            page.Render(image, id);
            finished.Enqueue(image);
        }
        page.Clear();
        return id;
    }
}
