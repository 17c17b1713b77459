using System.CommandLine;
using Store.Cli.Options;
using Store.Cli.Output;
using Store.Kubernetes.Objects;
using Store.Protocol;
using Store.Protocol.History;
using Store.Protocol.Mvccpb;
using Store.State.History;

namespace Store.Cli.Keys;

/// <summary>Implements <c>store show</c>.</summary>
static class ShowCommand
{
    const string Description = $"""
        Print the value of a key at a point in time.

        For example:
          store show /config/db/url --at 10m

        Kubernetes objects are printed as YAML. With '-o raw', the command prints the stored bytes, without a newline.
        {HistoryCommands.SyntaxHelp}
        """;

    static readonly Option<string> At = Vocabulary.At("Point in time to read. Required.");

    public static Command Create() =>
        new Command("show", Description) { new Argument<string>("KEY"), At, HistoryCommands.Prefix }.WithAction(
            RunAsync,
            At
        );

    static async Task<int> RunAsync(HistoryInvocation run)
    {
        var format = run.Format("json", "raw", "yaml");
        var request = new ContentRequest
        {
            Key = run.Keys.Key,
            RangeEnd = run.Keys.RangeEnd,
            At = run.GetRequiredPointInTime(At),
        };
        var responses = run.Connection.ContentAsync(request);
        if (format == "json")
            return await run.WriteJsonAsync(run.Masked(responses));
        // Redirected output must match the stored value byte for byte.
        await using var bytes = Console.OpenStandardOutput();
        var found = false;
        var hasMasked = false;
        await foreach (var keyValue in responses.SelectMany(response => response.Kvs))
        {
            found = true;
            var masked = run.Has(Vocabulary.Reveal) ? null : DisplayValues.Masked(keyValue);
            hasMasked |= masked is not null;
            if (format != "raw")
                Write(run, keyValue, masked, bytes);
            else if (masked is null)
                keyValue.Value.WriteTo(bytes);
            else
                throw new ConfigurationException(
                    $"{ChangeFormat.Key(keyValue.Key)} may contain Secret data; to print it, add --reveal"
                );
        }
        if (hasMasked)
            await run.Error.WriteLineAsync("Secret data is masked. To print it, add --reveal.");
        if (found)
            return 0;
        throw new ConfigurationException(
            $"'{ChangeFormat.Key(run.Keys.Bytes)}' did not exist at that point in time."
                + $"{await KeySuggestions.FindAsync(run)} To list its changes, run: {run.Commands.History(run.Keys)}"
        );
    }

    static void Write(HistoryInvocation run, KeyValue keyValue, string? masked, Stream bytes)
    {
        if (!run.Keys.IsSingleKey)
            run.Out.WriteLine("# " + ChangeFormat.Key(keyValue.Key));
        if ((masked ?? YamlOf(keyValue, run.Keys.IsSingleKey)) is { } yaml)
            run.Out.Write(run.Keys.IsSingleKey ? yaml : "---\n" + yaml);
        else if (!Console.IsOutputRedirected)
            run.Out.WriteLine(ControlCharacters.Escape(keyValue.Value.ToStringUtf8(), kept: "\n\t"));
        else
            bytes.Write([.. keyValue.Value.Span, (byte)'\n']);
    }

    /// <summary>Returns the value as YAML, or <c>null</c> if it is not a Kubernetes object.</summary>
    static string? YamlOf(KeyValue keyValue, bool isSingleKey)
    {
        var resource = KubernetesObject.Read(keyValue.Value, KubernetesObject.MaxNodes, out var isTooLarge);
        // An object that cannot be decoded, such as deeply nested JSON, must not reach kubectl unchecked either.
        var isJsonObject =
            keyValue.Value.Span is [(byte)'{', ..]
            && KubernetesKey.Of(keyValue.Key.Span, keyValue.Value.Span) is not null;
        if (resource is null && !isTooLarge && !isJsonObject)
            return null;
        if (resource is not null && YamlWriter.Write(resource) is { } yaml)
            return yaml;
        var problem =
            $"{ChangeFormat.Key(keyValue.Key)} is too large to show as YAML; use '-o raw' to print the stored value";
        // When showing a range, report the problem as a YAML comment so that the remaining keys are still printed.
        return isSingleKey ? throw new ConfigurationException(problem) : $"# {problem}\n";
    }
}
