using System.Text;
using System.Text.Json;
using Google.Protobuf;
using Grpc.Core;
using Store.Agent;
using Store.Protocol;
using Store.Protocol.History;
using Store.Server;

namespace Store;

/// <summary>One command on its way: what was typed, whom it asks, and where the answer goes.</summary>
sealed record HistoryQuestion(
    CommandArguments Given,
    MemberClient Client,
    TextReader In,
    TextWriter Out,
    TextWriter Notes,
    DateTimeOffset Now
)
{
    static readonly ByteString First = ByteString.CopyFrom(0);

    /// <summary>As it was typed; empty for everything.</summary>
    public string Name => Given.HasFile ? Given.File : "";

    /// <summary>For headings.</summary>
    public string Title => Name.Length == 0 ? "all keys" : Name;

    public ByteString Key => Name.Length == 0 ? First : KeyOf(Name);

    /// <summary>Empty for a single key.</summary>
    public ByteString RangeEnd =>
        Name.Length == 0 ? First
        : Given.Has("prefix") || Name.EndsWith('/') ? EndOf(Key)
        : ByteString.Empty;

    /// <summary>"simple" unless said otherwise.</summary>
    public string Output(params ReadOnlySpan<string> known)
    {
        var output = Given.TextOrNull("o") ?? Given.TextOrNull("write-out") ?? "simple";
        return output == "simple" || known.Contains(output)
            ? output
            : throw new ConfigurationException($"-o must be {string.Join(" or ", known.ToArray())}, not '{output}'");
    }

    /// <summary>Null when none of these flags was given, which mean the same.</summary>
    public PointInTime? PointInTime(params ReadOnlySpan<string> flags)
    {
        foreach (var flag in flags)
            if (Given.TextOrNull(flag) is { } text)
            {
                var moment = PointInTimeSyntax.Parse("--" + flag, text, Now, out var isOfYesterday);
                if (isOfYesterday)
                    Notes.WriteLine(
                        $"{text} is still to come today: this is {PointInTimeSyntax.Time(moment.TimeMs, Now)}."
                    );
                return moment;
            }
        return null;
    }

    public PointInTime Required(params ReadOnlySpan<string> flags) =>
        PointInTime(flags)
        ?? throw new ConfigurationException(
            $"--{flags[0]} is missing: a revision (48212), an age (10m) or a time (2026-11-27T20:34:00Z)"
        );

    /// <summary>A login that has run out is made anew before the first answer has come.</summary>
    public async IAsyncEnumerable<T> AskAsync<T>(
        Func<HistoryService.HistoryServiceClient, Metadata, AsyncServerStreamingCall<T>> question
    )
    {
        var (call, hasAny) = await Client.AskAsync(
            async (channel, headers) =>
            {
                var started = question(new(channel), headers);
                try
                {
                    return (started, await started.ResponseStream.MoveNext(CancellationToken.None));
                }
                catch
                {
                    started.Dispose();
                    throw;
                }
            },
            CancellationToken.None
        );
        using (call)
        {
            for (; hasAny; hasAny = await call.ResponseStream.MoveNext(CancellationToken.None))
                yield return call.ResponseStream.Current;
        }
    }

    /// <summary>As the gateway writes it.</summary>
    public void WriteJson(IMessage message)
    {
        using var buffer = new MemoryStream();
        using (var json = new Utf8JsonWriter(buffer, MessageWriter.Options))
            MessageWriter.Write(json, message);
        Out.WriteLine(Encoding.UTF8.GetString(buffer.GetBuffer().AsSpan(0, (int)buffer.Length)));
    }

    /// <summary>Of a name as the commands print it: 0x00FF stands for two bytes. Small letters do not, since many
    /// keys are such numbers.</summary>
    public static ByteString KeyOf(string name) =>
        name.StartsWith("0x", StringComparison.Ordinal)
        && name.Length > 2
        && name.Length % 2 == 0
        && name[2..].All(char.IsAsciiHexDigitUpper)
            ? ByteString.CopyFrom(Convert.FromHexString(name[2..]))
            : ByteString.CopyFromUtf8(name);

    /// <summary>The first key behind all that begin with these bytes.</summary>
    public static ByteString EndOf(ByteString prefix)
    {
        var end = prefix.Span.TrimEnd((byte)0xff).ToArray();
        if (end.Length == 0)
            return ByteString.CopyFrom(0);
        end[^1]++;
        return UnsafeByteOperations.UnsafeWrap(end);
    }
}
