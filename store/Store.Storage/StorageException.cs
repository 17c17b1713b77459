using Store.Protocol;
using Store.State;

namespace Store.Storage;

/// <summary>The disk holds data that cannot be used, or rejects a write. The message names the file and says what to
/// do.</summary>
public sealed class StorageException(ExitCode exitCode, string message, Exception? inner = null)
    : EngineException(message, inner)
{
    public StorageException(string message)
        : this(ExitCode.Failure, message) { }

    public StorageException(string message, Exception inner)
        : this(StorageFaults.Classify(inner), message, inner) { }

    /// <summary>The code with which a member exits because of this failure.</summary>
    public ExitCode ExitCode { get; } = exitCode;
}
