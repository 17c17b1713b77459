using Store.Telemetry.Logging;

namespace Store.Server.Tests;

sealed class StreamOutput(Stream stream) : LogOutput
{
    public override void Write(ReadOnlySpan<byte> line) => stream.Write(line);

    public override void Dispose() => stream.Dispose();
}
