using System.Net;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Store.Protocol.Etcdserverpb;

namespace EndToEnd.Tests;

/// <summary>
/// Normalizes gateway responses for comparison. The result preserves which fields are present, their order and their
/// JSON types. Field values are normalized by <see cref="Normalizer"/>.
/// </summary>
static class JsonResponse
{
    /// <summary>
    /// The prefix of each line of a streamed response that contains a result instead of an error. The line ends with a
    /// matching closing brace.
    /// </summary>
    public const string Result = "{\"result\":";

    /// <summary>The first number of the fields that the store adds to etcd's messages (see compatibility.md).</summary>
    const int FirstOwnField = 1000;

    /// <summary>The fields that etcd 3.5 does not have.</summary>
    static readonly string[] NewFields =
    [
        "leader_id",
        "hash_revision",
        "storageVersion",
        "dbSizeQuota",
        "downgradeInfo",
    ];

    static readonly JsonParser Parser = new(JsonParser.Settings.Default.WithIgnoreUnknownFields(true));

    /// <param name="login">The auth token in the response, or an empty string if the response has none.</param>
    public static Reply Read(
        HttpStatusCode status,
        string body,
        MessageDescriptor type,
        RevisionTranslator? revisions,
        out string login
    )
    {
        login = "";
        if (status != HttpStatusCode.OK)
            return Rejection(status, body);
        var response = Parser.Parse(body, type);
        revisions?.ToTenant(response);
        if (response is AuthenticateResponse authenticated)
            login = authenticated.Token;
        var json = JsonNode.Parse(body)!.AsObject();
        foreach (var field in type.Fields.InFieldNumberOrder().Where(field => field.FieldNumber >= FirstOwnField))
            json.Remove(field.Name);
        return new Reply($"{ShapeOf(json)}\n{Normalizer.Text(Normalizer.Normalize(response))}", response);
    }

    /// <summary>
    /// Normalizes an error response. Go deliberately randomizes whitespace in its JSON output, so the body is
    /// reformatted. The maintenance service of etcd 3.5 returns some internal errors without converting them to client
    /// errors. These errors are mapped as in <see cref="Normalizer"/>.
    /// </summary>
    public static Reply Rejection(HttpStatusCode status, string body) =>
        new(
            $"{(int)status} {(body.StartsWith('{') ? WithoutLegacyFields(body).ToJsonString() : body)}" switch
            {
                """500 {"code":2,"message":"auth: permission denied"}""" =>
                    """403 {"code":7,"message":"etcdserver: permission denied"}""",
                """500 {"code":2,"message":"auth: user name is empty"}""" =>
                    """400 {"code":3,"message":"etcdserver: user name is empty"}""",
                """500 {"code":2,"message":"auth: invalid auth token"}""" =>
                    """401 {"code":16,"message":"etcdserver: invalid auth token"}""",
                var rejection => rejection,
            }
        );

    /// <summary>
    /// Removes the legacy error fields that the store returns for etcd 3.4 and 3.5 clients. Debian's etcd is built with
    /// a newer gateway that omits these fields.
    /// </summary>
    public static JsonObject WithoutLegacyFields(string body)
    {
        var fields = JsonNode.Parse(body)!.AsObject();
        if (fields["error"] is JsonObject streamError)
        {
            foreach (var name in (string[])["grpc_code", "http_code", "http_status"])
                streamError.Remove(name);
        }
        else
        {
            fields.Remove("error");
        }
        return fields;
    }

    static string ShapeOf(JsonNode? json) =>
        json switch
        {
            JsonObject fields => $"{{{string.Join(' ', ShapesOf(fields))}}}",
            JsonArray items => $"[{string.Join(' ', items.Select(ShapeOf).Distinct().Order(StringComparer.Ordinal))}]",
            _ => $"{json?.GetValueKind()}",
        };

    static IEnumerable<string> ShapesOf(JsonObject fields) =>
        fields.Where(field => !NewFields.Contains(field.Key)).Select(field => $"{field.Key}:{ShapeOf(field.Value)}");
}
