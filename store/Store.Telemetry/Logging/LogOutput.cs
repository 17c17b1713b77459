using Store.Protocol;

namespace Store.Telemetry.Logging;

/// <summary>Where lines go. Called by one thread at a time.</summary>
public abstract class LogOutput : IDisposable
{
    public abstract void Write(ReadOnlySpan<byte> line);

    /// <summary>False when the lines are lost.</summary>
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

    /// <summary>Waits, for a bounded time, until the lines so far have left the process.</summary>
    public virtual void Flush() { }

    public abstract void Dispose();

    /// <param name="name">One of <see cref="LogOptions.Outputs"/>.</param>
    /// <exception cref="ConfigurationException">A file cannot be written.</exception>
    public static LogOutput Named(string name, LogRotation? rotation, TimeProvider time) =>
        name switch
        {
            "stdout" => StandardStream.Output,
            "default" or "stderr" => StandardStream.Error,
            _ => LogFile.Open(name, rotation, time),
        };
}
