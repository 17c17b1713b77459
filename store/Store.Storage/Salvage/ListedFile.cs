using System.Runtime.InteropServices;
using Store.Storage.Engine;
using Store.Storage.Files;
using static Store.Storage.Engine.RocksApi;

namespace Store.Storage.Salvage;

/// <summary>The metadata of a table file that is listed in RocksDB's MANIFEST.</summary>
sealed partial record ListedFile(string Name, byte[] FirstKey, byte[] LastKey, ulong FirstSequence)
{
    /// <summary>
    /// Lists the table files by opening a copy of the MANIFEST with RocksDB. Returns <c>null</c> if the MANIFEST is
    /// corrupt.
    /// </summary>
    /// <param name="scratch">A temporary directory for the copy.</param>
    internal static List<ListedFile>? ReadAll(string manifest, string scratch)
    {
        Disk.CreateDirectory(scratch);
        var name = Path.GetFileName(manifest);
        File.WriteAllBytes(Path.Combine(scratch, name), DamagedFile.Read(manifest).Bytes);
        File.WriteAllText(Path.Combine(scratch, "CURRENT"), name + "\n");
        var options = rocksdb_options_create();
        rocksdb_options_set_paranoid_checks(options, 0);
        var names = RocksSettings.Names;
        var families = new nint[names.Length];
        nint error = 0;
        var database = rocksdb_open_for_read_only_column_families(
            options,
            scratch,
            names.Length,
            names,
            [.. names.Select(_ => options)],
            families,
            0,
            ref error
        );
        rocksdb_options_destroy(options);
        if (error != 0)
        {
            rocksdb_free(error);
            return null;
        }
        var listed = ReadLiveFiles(database);
        Array.ForEach(families, rocksdb_column_family_handle_destroy);
        rocksdb_close(database);
        return listed;
    }

    static unsafe List<ListedFile> ReadLiveFiles(nint database)
    {
        var files = Native.rocksdb_livefiles(database);
        List<ListedFile> listed = [];
        for (var i = 0; i < Native.rocksdb_livefiles_count(files); i++)
        {
            var first = Native.rocksdb_livefiles_smallestkey(files, i, out var firstBytes);
            var last = Native.rocksdb_livefiles_largestkey(files, i, out var lastBytes);
            listed.Add(
                new(
                    Path.GetFileName(Marshal.PtrToStringUTF8(Native.rocksdb_livefiles_name(files, i))!),
                    new ReadOnlySpan<byte>(first, (int)firstBytes).ToArray(),
                    new ReadOnlySpan<byte>(last, (int)lastBytes).ToArray(),
                    Native.rocksdb_livefiles_smallest_seqno(files, i)
                )
            );
        }
        Native.rocksdb_livefiles_destroy(files);
        return listed;
    }

    static unsafe partial class Native
    {
        [LibraryImport(Library)]
        internal static partial nint rocksdb_livefiles(nint database);

        [LibraryImport(Library)]
        internal static partial int rocksdb_livefiles_count(nint files);

        [LibraryImport(Library)]
        internal static partial nint rocksdb_livefiles_name(nint files, int index);

        [LibraryImport(Library)]
        internal static partial byte* rocksdb_livefiles_smallestkey(nint files, int index, out nuint length);

        [LibraryImport(Library)]
        internal static partial byte* rocksdb_livefiles_largestkey(nint files, int index, out nuint length);

        [LibraryImport(Library)]
        internal static partial ulong rocksdb_livefiles_smallest_seqno(nint files, int index);

        [LibraryImport(Library)]
        internal static partial void rocksdb_livefiles_destroy(nint files);
    }
}
