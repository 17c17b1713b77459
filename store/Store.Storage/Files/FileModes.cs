namespace Store.Storage;

/// <summary>
/// Whatever this program writes holds somebody's data or secrets, and is for the user that runs it alone: files 0600,
/// folders 0700. Said once for the whole process, since RocksDB, compressors and temporary folders make files of their
/// own.
/// </summary>
public static class FileModes
{
    /// <summary>What the user's own umask leaves, for what is meant for others: the sockets of clients.</summary>
    public static UnixFileMode Shared { get; private set; } =
        Everything & ~UnixFileMode.GroupWrite & ~UnixFileMode.OtherWrite;

    const UnixFileMode Everything = (UnixFileMode)0x1FF;

    /// <summary>Called before anything is written.</summary>
    public static void KeepFromOthers() => Shared = Everything & ~(UnixFileMode)LibC.Mask(LibC.EverybodyElse);
}
