using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Operator.Cli.Platform;

namespace Operator.Cli.Commands;

/// <summary>Removes from a report whatever may hold a secret.</summary>
static partial class Redaction
{
    const string Redacted = "(redacted)";

    static readonly JsonSerializerOptions Readable = new()
    {
        WriteIndented = true,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    public static string Json(IEnumerable<JsonNode> items) =>
        new JsonArray([.. items.Select(item => Redact(item, ""))]).ToJsonString(Readable);

    /// <summary>Applies to every file.</summary>
    public static string Text(string text) =>
        Terminal.Escape(UrlQuery.Replace(UrlUser.Replace(text, $"://{Redacted}@"), "${path}" + Redacted));

    /// <param name="field">The field that holds the node, or the list that it is in.</param>
    static JsonNode? Redact(JsonNode? node, string field) =>
        node switch
        {
            JsonArray list => new JsonArray([.. list.Select(item => Redact(item, field))]),
            JsonObject parent => new JsonObject(
                parent.Select(child =>
                    KeyValuePair.Create(
                        child.Key,
                        IsSecret(parent, field, child.Key) ? Redacted : Redact(child.Value, child.Key)
                    )
                )
            ),
            _ => node?.DeepClone(),
        };

    static bool IsSecret(JsonObject parent, string field, string key) =>
        (field, key) switch
        {
            ("env" or "httpHeaders", "value") => true,
            // Tools such as kubectl apply keep copies of whole manifests in annotations.
            ("annotations", _) => !key.StartsWith("storecluster.io/", StringComparison.Ordinal),
            // The store takes secrets only from files, but a sidecar or a hook may take them as arguments.
            (_, "args" or "command") => parent["name"]?.ToString() != "store",
            _ => false,
        };

    /// <summary>A URL's user and password.</summary>
    [GeneratedRegex("""://[^/@\s"]+@""", RegexOptions.NonBacktracking)]
    static partial Regex UrlUser { get; }

    /// <summary>A URL's query, which may be a signature.</summary>
    [GeneratedRegex("""(?<path>://[^?\s"]+\?)[^\s"\\]+""", RegexOptions.NonBacktracking)]
    static partial Regex UrlQuery { get; }
}
