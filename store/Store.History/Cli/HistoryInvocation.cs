using System.CommandLine;
using System.Text;
using System.Text.Json;
using Google.Protobuf;
using Store.History.Connections;
using Store.Protocol;
using Store.Protocol.History;
using Store.Rpc.Json;

namespace Store.History.Cli;

/// <summary>One run of a history command: its arguments, its connection and its output.</summary>
public sealed record HistoryInvocation(ParseResult Parsed, HistoryConnection Connection, KeySelection Keys)
{
    public TextWriter Out => Parsed.InvocationConfiguration.Output;

    public TextWriter Error => Parsed.InvocationConfiguration.Error;

    public bool IsJson => Format("json") == "json";

    public bool Has(Option<bool> flag) => Parsed.GetValue(flag);

    /// <summary>Returns "simple" or one of the supported formats.</summary>
    public string Format(params string[] supported)
    {
        var format = Parsed.GetValue(HistoryCommands.Format) ?? "simple";
        return format == "simple" || supported.Contains(format)
            ? format
            : throw new ConfigurationException($"-o must be {string.Join(" or ", supported)}, not '{format}'");
    }

    /// <summary>Returns null if the option was not given.</summary>
    public PointInTime? When(Option<string> option)
    {
        if (Parsed.GetValue(option) is not { } text)
            return null;
        var point = PointInTimeSyntax.Parse(text, out var isYesterday)
            ?? throw new ConfigurationException(
                $"{option.Name} must be a revision (48212), an age (10m, 2h, 3d) or a time (2026-11-27T20:34:00Z),"
                    + $" not '{text}'"
            );
        if (isYesterday)
            Error.WriteLine($"{text} is still to come today: this is {PointInTimeSyntax.Format(point.TimeMs)}.");
        return point;
    }

    public PointInTime RequiredWhen(Option<string> option) =>
        When(option)
        ?? throw new ConfigurationException(
            $"{option.Name} is missing: a revision (48212), an age (10m) or a time (2026-11-27T20:34:00Z)"
        );

    /// <summary>Prints a message in the gateway's JSON encoding.</summary>
    public void WriteJson(IMessage message)
    {
        using var buffer = new MemoryStream();
        using (var json = new Utf8JsonWriter(buffer, MessageWriter.Options))
            MessageWriter.Write(json, message);
        Out.WriteLine(Encoding.UTF8.GetString(buffer.GetBuffer().AsSpan(0, (int)buffer.Length)));
    }

    /// <returns>The exit code.</returns>
    public async Task<int> WriteJsonAsync(IAsyncEnumerable<IMessage> messages)
    {
        await foreach (var message in messages)
            WriteJson(message);
        return 0;
    }
}
