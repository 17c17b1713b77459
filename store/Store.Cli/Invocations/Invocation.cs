using System.CommandLine;
using System.Text;
using System.Text.Json;
using Google.Protobuf;
using Store.Cli.Connections;
using Store.Cli.Options;
using Store.Cli.Suggestions;
using Store.Kubernetes.Objects;
using Store.Protocol;
using Store.Protocol.History;
using Store.Rpc.Json;

namespace Store.Cli.Invocations;

/// <summary>The arguments, connection and output of one invocation of a command that calls a member.</summary>
public record Invocation(ParseResult Parsed, MemberConnection Connection)
{
    public TextWriter Out => Parsed.InvocationConfiguration.Output;

    public TextWriter Error => Parsed.InvocationConfiguration.Error;

    public SuggestedCommands Commands => Connection.Commands;

    public bool IsJson => Format("json") == "json";

    public bool Has(Option<bool> flag) => Parsed.GetValue(flag);

    /// <inheritdoc cref="UserInput.ReadFormat"/>
    public string Format(params string[] supported) => UserInput.ReadFormat(Parsed, supported);

    public PointInTime? GetPointInTime(Option<string> option) => UserInput.ReadPointInTime(Parsed, option);

    public PointInTime GetRequiredPointInTime(Option<string> option) =>
        GetPointInTime(option)
        ?? throw new ConfigurationException(
            $"{option.Name} is required: specify a revision (48212), an age (10m) or a time (2026-11-27T20:34:00Z)"
        );

    /// <summary>Masks the Secret data in responses that will be printed, unless --reveal was specified.</summary>
    public IAsyncEnumerable<T> Masked<T>(IAsyncEnumerable<T> responses)
        where T : IMessage => responses.Select(response => Masked(response));

    /// <inheritdoc cref="Masked{T}(IAsyncEnumerable{T})"/>
    public T Masked<T>(T response)
        where T : IMessage =>
        Has(Vocabulary.Reveal) ? response : DisplayValues.Convert(response, ValueDisplay.MaskedSecrets);

    /// <inheritdoc cref="UserInput.Confirm"/>
    public bool Confirm(string question) => UserInput.Confirm(Parsed, question);

    /// <summary>Reports that the user has not confirmed, and returns the exit code.</summary>
    public int Decline()
    {
        Out.WriteLine("Nothing was changed.");
        return 1;
    }

    /// <summary>Prints a message in the gateway's JSON encoding.</summary>
    public void WriteJson(IMessage message)
    {
        using var buffer = new MemoryStream();
        using (var json = new Utf8JsonWriter(buffer, MessageWriter.Options))
            MessageWriter.Write(json, message);
        Out.WriteLine(Encoding.UTF8.GetString(buffer.GetBuffer().AsSpan(0, (int)buffer.Length)));
    }

    /// <summary>Prints the outcome of a command as text, or its response as JSON, and returns the exit code.</summary>
    public int Report(IMessage response, params IEnumerable<string> lines)
    {
        if (IsJson)
            WriteJson(response);
        else
            Out.WriteLine(string.Join(Environment.NewLine, lines));
        return 0;
    }

    /// <summary>Prints each message as JSON and returns the exit code.</summary>
    public async Task<int> WriteJsonAsync(IAsyncEnumerable<IMessage> messages)
    {
        await foreach (var message in messages)
            WriteJson(message);
        return 0;
    }
}
