using System.Buffers.Binary;
using System.Text;
using Microsoft.Win32.SafeHandles;
using Store.State.EtcdFormat;
using Store.Storage.Files;

namespace Store.Storage.Bolt;

/// <summary>
/// Reads a bbolt file one page at a time. The file is treated as untrusted, so out-of-bounds references and unsorted
/// keys are reported with their page number. Errors are thrown as a <see cref="StorageException"/> with a one-line
/// message.
/// </summary>
public sealed class BoltFile : IDisposable
{
    /// <summary>
    /// The maximum tree depth. A valid tree with more levels would not fit on any disk, so exceeding this depth
    /// indicates a cycle.
    /// </summary>
    const int MaxLevels = 32;

    /// <summary>
    /// The maximum number of buckets. etcd uses about a dozen. The number is limited because reading one bucket can
    /// take as long as reading the whole file.
    /// </summary>
    const int MaxBuckets = 64;

    readonly string path;
    readonly SafeFileHandle file;
    readonly BoltMeta meta;
    readonly SortedDictionary<string, BoltElement> buckets = new(StringComparer.Ordinal);

    BoltFile(string path, SafeFileHandle file, BoltMeta meta)
    {
        this.path = path;
        this.file = file;
        this.meta = meta;
    }

    /// <summary>The size of the database in bytes, excluding any trailing data in the file.</summary>
    public long SizeBytes => (long)meta.Pages * meta.PageBytes;

    /// <summary>The bucket names in sorted order.</summary>
    public IEnumerable<string> Buckets => buckets.Keys;

    public static BoltFile Open(string path)
    {
        var file = Disk.Try(path, "cannot be opened", () => File.OpenHandle(path, options: FileOptions.SequentialScan));
        try
        {
            var bolt = new BoltFile(path, file, FindMeta(path, file));
            bolt.ReadBuckets();
            return bolt;
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Returns the key-value pairs of a bucket in order, or an empty sequence if the bucket does not exist.
    /// </summary>
    public IEnumerable<BackendPair> Read(string bucket)
    {
        if (!buckets.TryGetValue(bucket, out var element))
            yield break;
        var root = BinaryPrimitives.ReadUInt64LittleEndian(element.Value.Span);
        var elements = root == 0 ? Parse(meta.Root, element.Value[BoltFormat.BucketHeaderBytes..]) : Walk(root);
        ReadOnlyMemory<byte>? last = null;
        foreach (var (key, value, flags, child) in elements)
        {
            if (flags != 0 || child != 0)
                throw Corrupt(root, $"bucket '{bucket}' contains an element that is not a key-value pair");
            if (root == 0 && last is { } before && before.Span.SequenceCompareTo(key.Span) >= 0)
                throw Corrupt(meta.Root, $"the keys of bucket '{bucket}' are not sorted");
            last = key;
            yield return new(key, value);
        }
    }

    public void Dispose() => file.Dispose();

    /// <summary>
    /// Returns the newer of the two meta pages. An interrupted write can corrupt at most one of them. The offset of the
    /// second meta page depends on the page size, so several offsets are tried.
    /// </summary>
    static BoltMeta FindMeta(string path, SafeFileHandle file)
    {
        BoltMeta? newest = null;
        var page = new byte[BoltFormat.PageHeaderBytes + BoltFormat.MetaBytes];
        foreach (var at in (ReadOnlySpan<int>)[0, 4096, 8192, 16384, 32768, 65536])
        {
            if (
                Disk.Try(path, "cannot be read", () => RandomAccess.Read(file, page, at)) < page.Length
                || BoltMeta.Read(page) is not { } found
            )
                continue;
            if (newest is null || found.Transaction > newest.Value.Transaction)
                newest = found;
        }
        if (newest is not { } meta)
            throw new StorageException(
                $"{path}: not an etcd snapshot (no valid bbolt meta page); specify a file created by `etcdctl snapshot"
                    + $" save`"
            );
        var length = RandomAccess.GetLength(file);
        var expectedLength = (Int128)meta.Pages * meta.PageBytes;
        if (expectedLength > length)
            throw new StorageException(
                $"{path}: the file is truncated ({length} of {expectedLength} bytes); copy it again or take a new"
                    + $" snapshot"
            );
        return meta;
    }

    void ReadBuckets()
    {
        foreach (var element in Walk(meta.Root))
        {
            if (element.Flags != BoltFormat.BucketElement || element.Value.Length < BoltFormat.BucketHeaderBytes)
                throw Corrupt(meta.Root, "the root page contains an element that is not a bucket");
            if (buckets.Count == MaxBuckets)
                throw new StorageException($"{path}: not an etcd snapshot (more than {MaxBuckets} buckets)");
            var name = Encoding.UTF8.GetString(element.Key.Span);
            if (name.Any(char.IsControl) || !buckets.TryAdd(name, element))
                throw Corrupt(meta.Root, "a bucket name is invalid or duplicated");
        }
    }

    /// <summary>
    /// Enumerates the leaf elements under a page in key order. Keys must be strictly increasing, which prevents a
    /// non-empty page from being visited twice. That check does not cover empty pages, which any number of branches
    /// could reference, so the number of visited pages is also limited.
    /// </summary>
    IEnumerable<BoltElement> Walk(ulong root)
    {
        var path = new Stack<IEnumerator<BoltElement>>();
        ReadOnlyMemory<byte>? last = null;
        var remainingPages = (long)meta.Pages;
        Enter(root);
        while (path.TryPeek(out var page))
        {
            if (!page.MoveNext())
            {
                path.Pop();
                continue;
            }
            var element = page.Current;
            if (element.Child != 0)
            {
                if (path.Count == MaxLevels)
                    throw Corrupt(element.Child, "the page tree contains a cycle");
                Enter(element.Child);
                continue;
            }
            if (last is { } before && before.Span.SequenceCompareTo(element.Key.Span) >= 0)
                throw Corrupt(root, "the keys are not sorted");
            last = element.Key;
            yield return element;
        }

        void Enter(ulong id)
        {
            var (elements, pages) = ReadPage(id, remainingPages);
            remainingPages -= pages;
            path.Push(elements.GetEnumerator());
        }
    }

    /// <summary>Reads and parses a page, including its overflow pages.</summary>
    /// <param name="maxPages">The number of pages in the file that have not been read yet.</param>
    (List<BoltElement> Elements, long Pages) ReadPage(ulong id, long maxPages)
    {
        var first = ReadBytes(id, (int)meta.PageBytes);
        if (BinaryPrimitives.ReadUInt64LittleEndian(first) != id)
            throw Corrupt(id, "the page header contains a different page ID");
        var pages = 1L + BinaryPrimitives.ReadUInt32LittleEndian(first.AsSpan(12));
        if (pages * meta.PageBytes > Array.MaxLength)
            throw Corrupt(id, $"the page is too large ({pages} pages including overflow)");
        if (pages > maxPages)
            throw Corrupt(id, "the tree references more pages than the file contains");
        return (Parse(id, pages == 1 ? first : ReadBytes(id, (int)(pages * meta.PageBytes))), pages);
    }

    List<BoltElement> Parse(ulong id, ReadOnlyMemory<byte> page)
    {
        if (page.Length < BoltFormat.PageHeaderBytes)
            throw Corrupt(id, "the page is shorter than its header");
        var flags = BinaryPrimitives.ReadUInt16LittleEndian(page.Span[8..]);
        if (flags is not (BoltFormat.LeafPage or BoltFormat.BranchPage))
            throw Corrupt(id, $"unknown page type {flags}");
        var count = BinaryPrimitives.ReadUInt16LittleEndian(page.Span[10..]);
        if (BoltFormat.PageHeaderBytes + count * BoltFormat.ElementBytes > page.Length)
            throw Corrupt(id, $"the element count {count} exceeds the page size");
        var elements = new List<BoltElement>(count);
        for (var i = 0; i < count; i++)
        {
            var element = page[(BoltFormat.PageHeaderBytes + i * BoltFormat.ElementBytes)..];
            elements.Add(flags == BoltFormat.LeafPage ? Leaf(id, element) : Branch(id, element));
        }
        // Without this check, a 2 MiB page could yield 65,535 values of 1 MiB each.
        if (elements.Sum(element => (long)element.Key.Length + element.Value.Length) > page.Length)
            throw Corrupt(id, "the elements overlap");
        return elements;
    }

    BoltElement Leaf(ulong id, ReadOnlyMemory<byte> at)
    {
        var flags = Number(at, 0);
        var position = Number(at, 4);
        var keyBytes = Number(at, 8);
        var valueBytes = Number(at, 12);
        return new(Slice(id, at, position, keyBytes), Slice(id, at, (long)position + keyBytes, valueBytes), flags, 0);
    }

    BoltElement Branch(ulong id, ReadOnlyMemory<byte> at)
    {
        var child = BinaryPrimitives.ReadUInt64LittleEndian(at.Span[8..]);
        if (child < BoltFormat.FirstPage)
            throw Corrupt(id, $"a branch element references invalid page {child}");
        return new(Slice(id, at, Number(at, 0), Number(at, 4)), default, 0, child);
    }

    ReadOnlyMemory<byte> Slice(ulong id, ReadOnlyMemory<byte> at, long position, uint length) =>
        position + length <= at.Length
            ? at.Slice((int)position, (int)length)
            : throw Corrupt(id, "an element extends beyond the end of the page");

    static uint Number(ReadOnlyMemory<byte> at, int offset) =>
        BinaryPrimitives.ReadUInt32LittleEndian(at.Span[offset..]);

    byte[] ReadBytes(ulong id, int count)
    {
        if (id < BoltFormat.FirstPage || id >= meta.Pages || (long)id * meta.PageBytes + count > SizeBytes)
            throw Corrupt(id, "the page is outside the file");
        var bytes = new byte[count];
        if (Disk.Try(path, "cannot be read", () => RandomAccess.Read(file, bytes, (long)id * meta.PageBytes)) != count)
            throw Corrupt(id, "the page could not be read completely");
        return bytes;
    }

    StorageException Corrupt(ulong page, string reason) =>
        new($"{path}: page {page} is corrupt: {reason}; copy the snapshot again or take a new one");
}
