using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Operator.Cli.Platform;

namespace Operator.Cli.Commands;

/// <summary>Removes values that may contain secrets from a diagnostic report.</summary>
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

    /// <summary>
    /// Redacts credentials in URLs and escapes control characters. Every file in the report passes through this method.
    /// </summary>
    public static string Text(string text) =>
        Terminal.Escape(UrlQuery.Replace(UrlUser.Replace(text, $"://{Redacted}@"), "${path}" + Redacted));

    /// <summary>Returns a copy of a JSON node with sensitive values redacted.</summary>
    /// <param name="field">
    /// The name of the field that contains the node. For a list item, this is the field that contains the list.
    /// </param>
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
            // The store reads secrets only from files, but a sidecar or a hook may receive them as arguments.
            (_, "args" or "command") => parent["name"]?.ToString() != "store",
            _ => false,
        };

    /// <summary>Matches the user name and password in a URL.</summary>
    [GeneratedRegex("""://[^/@\s"]+@""", RegexOptions.NonBacktracking)]
    static partial Regex UrlUser { get; }

    /// <summary>Matches the query string of a URL, which may contain a signature.</summary>
    [GeneratedRegex("""(?<path>://[^?\s"]+\?)[^\s"\\]+""", RegexOptions.NonBacktracking)]
    static partial Regex UrlQuery { get; }
}
