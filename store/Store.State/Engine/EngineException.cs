namespace Store.State.Engine;

/// <summary>The exception that is thrown when a storage operation fails.</summary>
public class EngineException(string message, Exception? inner = null) : Exception(message, inner)
{
    /// <summary>
    /// Whether the disk failed to return the data that was written, because of a checksum mismatch, a missing or
    /// truncated file, or a read error. An engine that throws such an exception also reports
    /// <see cref="IKeyValueEngine.IsCorrupt"/>.
    /// </summary>
    public bool IsCorruption { get; init; }
}
