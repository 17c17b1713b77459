namespace Testing;

/// <summary>Corrupts files in place, even while a member has them open.</summary>
public static class FileFaults
{
    public static void Flip(string path, long offset, int bit = 0)
    {
        using var file = Open(path);
        Span<byte> one = stackalloc byte[1];
        RandomAccess.Read(file, one, offset);
        one[0] ^= (byte)(1 << bit);
        RandomAccess.Write(file, one, offset);
    }

    public static void Zero(string path, long from, long to)
    {
        using var file = Open(path);
        RandomAccess.Write(file, new byte[to - from], from);
    }

    /// <summary>Returns the length of a file without the trailing zeros of a preallocated WAL segment.</summary>
    public static long UsedBytes(string path)
    {
        using var file = Open(path);
        var (block, used) = (new byte[64 << 10], 0L);
        for (var at = 0L; RandomAccess.Read(file, block, at) is > 0 and var read; at += read)
        {
            var last = block.AsSpan(0, read).LastIndexOfAnyExcept((byte)0);
            if (last < 0)
                break;
            used = at + last + 1;
        }
        return used;
    }

    static Microsoft.Win32.SafeHandles.SafeFileHandle Open(string path) =>
        File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);
}
