using Store.Protocol;
using Store.State.Engine;

namespace Store.Storage;

/// <summary>
/// The exception that is thrown when stored data is unusable or the disk rejects a write. The message names the file
/// and suggests a fix.
/// </summary>
public sealed class StorageException(ExitCode exitCode, string message, Exception? inner = null)
    : EngineException(message, inner)
{
    public StorageException(string message)
        : this(ExitCode.Failure, message) { }

    public StorageException(string message, Exception inner)
        : this(StorageFaults.Classify(inner), message, inner) { }

    /// <summary>The exit code that the member uses for this failure.</summary>
    public ExitCode ExitCode { get; } = exitCode;
}
