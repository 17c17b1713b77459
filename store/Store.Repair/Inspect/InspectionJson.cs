using System.Text.Json;
using System.Text.Json.Nodes;
using Store.State.StateMachines;
using Store.Storage.Data;
using Store.Storage.Wal;

namespace Store.Repair.Inspect;

/// <summary>Serializes the summary of <c>store inspect</c>. A part that is missing or unreadable is null.</summary>
static class InspectionJson
{
    /// <param name="problem">The reason why the database could not be opened.</param>
    public static string Serialize(InspectedDirectory directory, StateMachine? state, string? problem) =>
        new JsonObject
        {
            ["directory"] = directory.Path,
            ["inUse"] = directory.InUse,
            ["clusterId"] = directory.Identity is { } owner ? $"{owner.ClusterId:x}" : null,
            ["memberId"] = directory.Identity?.Member.ToString(),
            ["log"] = directory.Log is { } log ? Log(log) : null,
            ["state"] = state is null ? null : State(state),
            ["damaged"] = StartupPrediction.IsDamaged(directory, state, problem),
            ["start"] = StartupPrediction.Describe(directory, state, problem),
        }.ToJsonString(new JsonSerializerOptions { WriteIndented = true });

    static JsonObject Log(WalContent log) =>
        new()
        {
            ["term"] = log.HardState.Term.Value,
            ["commitIndex"] = log.HardState.Commit.Value,
            ["lastIndex"] = (log.Entries.Count > 0 ? log.Entries[^1].Index : log.Start.Index).Value,
        };

    static JsonObject State(StateMachine state) =>
        new()
        {
            ["appliedIndex"] = state.Applied.Value,
            ["revision"] = state.View.Revision.Value,
            ["keys"] = state.View.KeyCount,
            ["liveBytes"] = state.View.LiveBytes,
        };
}
