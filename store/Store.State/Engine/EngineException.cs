namespace Store.State;

/// <summary>A storage operation failed.</summary>
public class EngineException(string message, Exception? inner = null) : Exception(message, inner)
{
    /// <summary>The disk did not return what was written: a checksum mismatch, a missing or truncated file, or a read
    /// error. An engine that throws this reports <see cref="IKeyValueEngine.IsCorrupt"/>.</summary>
    public bool IsCorruption { get; init; }
}
