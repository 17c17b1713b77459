using System.Diagnostics;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace EndToEnd.Tests;

/// <param name="TokenMode">
/// "!" to send the most recently issued token, "?" to send an empty token, or an empty string to send none.
/// </param>
/// <param name="Lines">
/// The number of stream lines to read before disconnecting, or <c>null</c> to read the whole response.
/// </param>
sealed record HttpExchange(string Method, string TokenMode, int? Lines, string Path, string Body)
{
    public override string ToString() => $"{Method} {Path} {Body}";
}

/// <summary>Sends the requests in requests.txt to one member and normalizes the responses for comparison.</summary>
sealed partial class HttpSession(MemberProcess member) : IDisposable
{
    /// <summary>The TTL of the leases in requests.txt, in seconds.</summary>
    const long GrantedTtl = 1000;

    /// <summary>The fields whose values are specific to each server. Only their presence is compared.</summary>
    static readonly string[] ServerSpecificFields =
    [
        "cluster_id",
        "member_id",
        "raft_term",
        "raftIndex",
        "raftTerm",
        "raftAppliedIndex",
        "dbSize",
        "dbSizeInUse",
        "leader",
        "hash",
        "etcdserver",
        "etcdcluster",
    ];

    /// <summary>The fields that etcd 3.5 does not have yet or that only the store returns.</summary>
    static readonly string[] NewFields =
    [
        "leader_id",
        "dbSizeQuota",
        "storageVersion",
        "downgradeInfo",
        "storage",
        "storecluster",
    ];

    readonly HttpClient http = new() { BaseAddress = new(member.ClientUrl), Timeout = TimeSpan.FromSeconds(10) };

    readonly Stopwatch elapsed = Stopwatch.StartNew();

    string token = "";

    public static IReadOnlyList<HttpExchange> Read(string file) =>
        [
            .. from line in File.ReadLines(file)
            where line.Length > 0 && !line.StartsWith('#')
            let parts = Exchange().Match(line)
            select new HttpExchange(
                parts.Groups["method"].Value,
                parts.Groups["signature"].Value,
                parts.Groups["lines"].Success ? int.Parse(parts.Groups["lines"].Value) : null,
                parts.Groups["path"].Value,
                parts.Groups["body"].Value
            ),
        ];

    /// <returns>The normalized status, headers and body.</returns>
    public async Task<string> SendAsync(HttpExchange exchange, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(new(exchange.Method), exchange.Path);
        if (exchange.Method is "POST" or "PUT")
            request.Content = new StringContent(exchange.Body, Encoding.UTF8, "application/json");
        if (exchange.TokenMode != "")
            request.Headers.TryAddWithoutValidation("Authorization", exchange.TokenMode == "!" ? token : "");
        using var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellationToken);
        var text = new StringBuilder()
            .Append((int)response.StatusCode)
            .Append(' ')
            .Append(response.Content.Headers.ContentType)
            .Append('\n');
        foreach (
            var (name, values) in response
                .Headers.Where(h =>
                    h.Key.StartsWith("Access-", StringComparison.Ordinal)
                    || h.Key.StartsWith("Grpc-", StringComparison.Ordinal)
                )
                .OrderBy(h => h.Key, StringComparer.Ordinal)
        )
            text.Append(name).Append(": ").AppendJoin(',', values).Append('\n');
        using var body = new StreamReader(await response.Content.ReadAsStreamAsync(cancellationToken));
        if (exchange.Lines is { } lines)
            for (var i = 0; i < lines; i++)
                text.Append(Normalize(await body.ReadLineAsync(cancellationToken) ?? "(no line)")).Append('\n');
        else
            text.Append(Normalize(await body.ReadToEndAsync(cancellationToken)));
        if (Token().Match(text.ToString()) is { Success: true } given)
        {
            token = given.Groups[1].Value;
            text.Replace(token, "<token>");
        }

        return text.ToString().TrimEnd('\n');
    }

    public void Dispose() => http.Dispose();

    string Normalize(string body)
    {
        if (!body.StartsWith('{'))
            return body;
        var json = JsonResponse.WithoutLegacyFields(body);
        MaskFields(json);
        return json.ToJsonString()
            .Replace(member.Endpoint, "<client>", StringComparison.Ordinal)
            .Replace($"127.0.0.1:{member.PeerPort}", "<peer>", StringComparison.Ordinal);
    }

    void MaskFields(JsonNode json)
    {
        if (json is JsonArray list)
        {
            foreach (var each in list)
                MaskFields(each!);
            return;
        }

        if (json is not JsonObject fields)
            return;
        // The two JSON parsers use different wording in their syntax errors.
        if (
            fields["code"]?.ToString() == "3"
            && !fields["message"]!.ToString().StartsWith("etcdserver:", StringComparison.Ordinal)
        )
            fields["message"] = "<parse error>";
        foreach (var name in NewFields)
            fields.Remove(name);
        foreach (var (name, value) in fields.ToArray())
        {
            if (
                value is JsonValue
                && (
                    ServerSpecificFields.Contains(name)
                    || (name == "version" && value.ToString().Contains('.', StringComparison.Ordinal))
                )
            )
                fields[name] = "<own>";
            else if (
                name is "ID" or "memberID"
                && value!.ToString() is { Length: > 15 } id
                && id != "7587862094807437582"
            )
                fields[name] = "<id>";
            else if (name == "TTL" && IsRemainderOfGrantedTtl(long.Parse(value!.ToString())))
                fields[name] = $"{GrantedTtl}";
            else
                MaskFields(value!);
        }
    }

    /// <summary>A lease can have aged by at most the duration of this session, which is rounded up.</summary>
    bool IsRemainderOfGrantedTtl(long ttl) => ttl <= GrantedTtl && ttl >= GrantedTtl - elapsed.Elapsed.TotalSeconds - 1;

    [GeneratedRegex("\"token\":\"([^\"]+)\"")]
    private static partial Regex Token();

    [GeneratedRegex(@"^(?<method>[A-Z]+)(?<signature>[!?])?(:(?<lines>\d+))? (?<path>\S+)( (?<body>.*))?$")]
    private static partial Regex Exchange();
}
