using Store.Protocol;

namespace Store.Telemetry.Logging;

/// <summary>
/// Represents a destination for log lines. Callers must not use it from more than one thread at a time.
/// </summary>
public abstract class LogOutput : IDisposable
{
    public abstract void Write(ReadOnlySpan<byte> line);

    /// <summary>Writes log lines. Returns <c>false</c> if they were lost because of an I/O error.</summary>
    public bool TryWrite(ReadOnlySpan<byte> lines)
    {
        try
        {
            Write(lines);
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }

    /// <summary>
    /// Waits for a limited time until all lines written so far have been passed to the operating system.
    /// </summary>
    public virtual void Flush() { }

    public abstract void Dispose();

    /// <summary>Opens the output with the given name.</summary>
    /// <param name="name">An entry of <see cref="LogOptions.Outputs"/>.</param>
    /// <exception cref="ConfigurationException">A file cannot be written.</exception>
    public static LogOutput Create(string name, LogRotation? rotation, TimeProvider time) =>
        name switch
        {
            "stdout" => StandardStream.Output,
            "default" or "stderr" => StandardStream.Error,
            _ => LogFile.Open(name, rotation, time),
        };
}
