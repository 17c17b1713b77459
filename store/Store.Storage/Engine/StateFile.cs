namespace Store.Storage.Engine;

/// <summary>The name, size and checksum of a live RocksDB file, as recorded when it was written.</summary>
/// <param name="Crc">The CRC-32C of the whole file for an SST file, or <c>null</c> for other files.</param>
readonly record struct StateFile(string Name, long SizeBytes, uint? Crc)
{
    /// <summary>The name of the file that identifies the active MANIFEST.</summary>
    internal const string CurrentName = "CURRENT";

    internal bool IsTable => Name.EndsWith(".sst", StringComparison.Ordinal);

    internal bool IsManifest => Name.StartsWith("MANIFEST-", StringComparison.Ordinal);
}
