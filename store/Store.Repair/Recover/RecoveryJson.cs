using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Store.Repair.Recover;

/// <summary>Serializes the comparison of several data directories.</summary>
static class RecoveryJson
{
    /// <param name="candidates">The usable directories, most up to date first.</param>
    public static string Serialize(
        IReadOnlyList<RecoveryCandidate> candidates,
        IReadOnlyList<(string Directory, string Reason)> unusable
    ) =>
        new JsonObject
        {
            ["usable"] = new JsonArray([.. candidates.Select(Usable)]),
            ["unusable"] = new JsonArray([.. unusable.Select(Unusable)]),
        }.ToJsonString(new JsonSerializerOptions { WriteIndented = true });

    static JsonObject Usable(RecoveryCandidate candidate) =>
        new()
        {
            ["directory"] = candidate.Directory,
            ["member"] = candidate.Name,
            ["term"] = candidate.LastTerm.Value,
            ["index"] = candidate.LastIndex.Value,
            ["revision"] = candidate.Revision.Value,
            ["keys"] = candidate.Keys,
            ["lastWrite"] = candidate.LastWrite.ToUniversalTime().ToString("O", CultureInfo.InvariantCulture),
        };

    static JsonObject Unusable((string Directory, string Reason) unusable) =>
        new() { ["directory"] = unusable.Directory, ["reason"] = unusable.Reason };
}
