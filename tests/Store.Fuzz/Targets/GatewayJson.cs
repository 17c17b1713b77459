using System.Buffers;
using System.IO.Pipelines;
using System.Text.Json;
using Google.Protobuf;
using Store.Rpc.Gateway;
using Store.Rpc.Json;
using Store.Server.Tests;

namespace Store.Fuzz;

/// <summary>
/// Fuzzes the gateway's JSON parser. The first record is the path of a gateway method, and the remaining records are
/// the chunks of the request body.
/// </summary>
sealed class GatewayJson : Parser
{
    public override IEnumerable<string> Tokens =>
        ["null", "true", "\"\"", "{}", "[]", "1e9", "-0.0", "\\ud800", "\\u0000", "9223372036854775808", "=="];

    public override IEnumerable<byte[]> Seeds() =>
        from path in MethodRows.GatewayPaths
        from message in SampleMessages.Of(MethodRows.Table.FindRoute(path)!.Descriptor.InputType)
        select Records.Join(Utf8(path), Json(message));

    public static byte[] Json(IMessage message)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer, MessageWriter.Options))
            MessageWriter.Write(json, message);
        return buffer.WrittenSpan.ToArray();
    }

    public override void Run(byte[] input)
    {
        var records = Records.Split(input);
        if (MethodRows.Table.FindRoute(Text(records[0]))?.Descriptor is not { } method)
            return;
        // With inline scheduling, the reader parses each chunk before the next chunk is written.
        var body = new Pipe(new(readerScheduler: PipeScheduler.Inline, useSynchronizationContext: false));
        var reading = ReadAsync(body.Reader, method.InputType);
        foreach (var piece in records.Skip(1))
            _ = body.Writer.WriteAsync(piece).AsTask().GetAwaiter().GetResult();
        body.Writer.Complete();
        reading.GetAwaiter().GetResult();
    }

    static async Task ReadAsync(PipeReader body, Google.Protobuf.Reflection.MessageDescriptor type)
    {
        const int MaxParts = 8192;
        using var values = new JsonValueReader(body, new(Bytes: 8 << 10, TimeSpan.FromHours(1)), TimeProvider.System);
        try
        {
            while (await values.NextAsync(CancellationToken.None) is { } value)
            {
                using var document = value;
                var message = MessageReader.Read(type, document.RootElement, MaxParts);
                using var written = JsonDocument.Parse(Json(message));
                var again = MessageReader.Read(type, written.RootElement, MaxParts);
                Require(message.Equals(again), "a message survives a round trip through JSON");
            }
        }
        catch (Exception exception) when (exception is FormatException or MessageTooLargeException)
        {
            // Rejecting the input is a valid outcome.
        }
    }
}
