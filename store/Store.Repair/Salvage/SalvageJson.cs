using System.Globalization;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Store.State.Salvage;
using Store.Storage.Data;

namespace Store.Repair.Salvage;

/// <summary>
/// Serializes the complete <c>store salvage</c> report as JSON. The disaster recovery guide documents the fields.
/// </summary>
static class SalvageJson
{
    public static string Serialize(SalvageReport report) =>
        new JsonObject
        {
            ["complete"] = report.Losses.IsEmpty,
            ["source"] = Directory(
                report.Salvage.Source,
                report.Salvage.Identity,
                ("members", report.View.Cluster.Members.Count),
                ("corruptAlarm", report.HadCorruptAlarm)
            ),
            ["damage"] = Array(report.Salvage.Damage, each =>
                new() { ["file"] = each.Path, ["problem"] = each.Problem }
            ),
            ["recovered"] = Recovered(report),
            ["lost"] = Lost(report.Losses),
            ["unverifiedKeys"] = report.Losses.UnverifiedKeys is { } keys ? Array(keys, Key) : null,
            ["output"] = Directory(
                report.Salvage.Output,
                report.Identity,
                ("revision", report.Restored.Revision.Value),
                ("compacted", report.IsCompacted)
            ),
        }.ToJsonString(new() { WriteIndented = true });

    static JsonObject Recovered(SalvageReport report) =>
        new()
        {
            ["term"] = report.Salvage.State.Term.Value,
            ["index"] = report.Salvage.State.Index.Value,
            ["revision"] = report.View.Revision.Value,
            ["keys"] = report.View.KeyCount,
            ["leases"] = report.Restored.Leases,
            ["users"] = report.View.Auth.Users.Count,
            ["roles"] = report.View.Auth.Roles.Count,
            ["authEnabled"] = report.View.Auth.Enabled,
        };

    static JsonObject Lost(SalvageLosses losses) => new() { ["entries"] = Array(losses.Entries, lost => new()
                {
                    ["first"] = lost.First.Value,
                    ["last"] = lost.Last?.Value,
                    ["afterRevision"] = lost.AfterRevision.Value,
                }), ["database"] = losses.UsesRepairedDatabase };

    static JsonObject Directory(string path, DataOwner? owner, params (string Name, JsonNode Value)[] fields)
    {
        var json = new JsonObject
        {
            ["directory"] = path,
            ["clusterId"] = owner?.ClusterId.ToString("x", CultureInfo.InvariantCulture),
            ["memberId"] = owner?.Member.ToString(),
        };
        foreach (var (name, value) in fields)
            json[name] = value;
        return json;
    }

    static JsonObject Key(ByteString key) =>
        new() { ["key"] = SalvageReport.Printable(key), ["base64"] = key.ToBase64() };

    static JsonArray Array<T>(IEnumerable<T> items, Func<T, JsonObject> convert) => new([.. items.Select(convert)]);
}
