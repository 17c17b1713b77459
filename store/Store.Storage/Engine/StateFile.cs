namespace Store.Storage;

/// <summary>A file that RocksDB needs, as it was written.</summary>
/// <param name="Crc">The CRC-32C of a whole SST file, computed while it was written. Null for other files.</param>
readonly record struct StateFile(string Name, long SizeBytes, uint? Crc)
{
    /// <summary>The file that names the MANIFEST in use.</summary>
    internal const string CurrentName = "CURRENT";

    internal bool IsTable => Name.EndsWith(".sst", StringComparison.Ordinal);

    internal bool IsManifest => Name.StartsWith("MANIFEST-", StringComparison.Ordinal);
}
