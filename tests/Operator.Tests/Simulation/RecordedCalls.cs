using System.Collections.Concurrent;

namespace Operator.Tests;

/// <summary>
/// Records every kind of API request that operators in this process have made, in RBAC terms such as "patch
/// apps/statefulsets".
/// </summary>
static class RecordedCalls
{
    static readonly ConcurrentDictionary<string, byte> Calls = new(StringComparer.Ordinal);

    public static IReadOnlySet<string> All => Calls.Keys.ToHashSet(StringComparer.Ordinal);

    public static void Add(HttpRequestMessage request)
    {
        // The path is api/v1/namespaces/NS/PLURAL/NAME/SUBRESOURCE or apis/GROUP/VERSION/...
        var parts = request.RequestUri!.AbsolutePath.Trim('/').Split('/');
        var (group, rest) = parts[0] == "api" ? ("", parts[2..]) : (parts[1], parts[3..]);
        if (rest is ["namespaces", _, _, ..])
            rest = rest[2..];
        var resource = rest.Length > 2 ? $"{rest[0]}/{rest[2]}" : rest[0];
        var query = request.RequestUri.Query;
        foreach (
            var verb in request.Method.Method switch
            {
                "GET" when query.Contains("watch=true", StringComparison.Ordinal) => (string[])["watch"],
                "GET" => [rest.Length > 1 ? "get" : "list"],
                "POST" => ["create"],
                "PUT" => ["update"],
                // Server-side apply creates a missing object, so it also requires the create permission.
                "PATCH" when query.Contains("force=true", StringComparison.Ordinal) => ["patch", "create"],
                "PATCH" => ["patch"],
                _ => ["delete"],
            }
        )
            Calls[$"{verb} {group}/{resource}"] = 0;
    }
}
