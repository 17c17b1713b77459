using System.Text.Json;
using System.Text.Json.Nodes;
using Operator.Api;
using Operator.Controller.KubernetesApi;
using Operator.Controller.LeaderElection;
using Operator.Core.Backup;
using Operator.Core.Model;

namespace Operator.Controller.Controllers;

/// <summary>Reports in an object's status that it cannot be decoded, or that its reconcile threw an exception. It
/// patches raw JSON, since the typed object may be unavailable.</summary>
sealed class FailureStatusWriter(KubeApi api, Fence fence, TimeProvider time)
{
    const int MaxMessageLength = 1024;

    /// <summary>More than the operator writes; a tenant may write thousands.</summary>
    const int MaxConditions = 50;

    public async Task<ApiError?> WriteAsync<T>(ObjectKey key, Reason reason, string why, CancellationToken cancellation)
        where T : class
    {
        var there = await api.GetTextAsync<T>(key, cancellation);
        if (there.Error is { } error)
            return error.NotFound ? null : error;
        using var document = there.Value!;
        var message = why.Length <= MaxMessageLength ? why : why[..MaxMessageLength];
        var before = ConditionsOf(document.RootElement);
        var types = TypesOf(typeof(T));
        var generation = document.RootElement.GetProperty("metadata").GetProperty("generation").GetInt64();
        if (
            before is [var first, ..]
            && first["observedGeneration"]?.ToJsonString() == $"{generation}"
            && types.All(type =>
                Find(before, type) is { } old && Has(old, "reason", $"{reason}") && Has(old, "message", message)
            )
        )
            return null;
        var now = time.GetUtcNow().UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", null);
        var conditions = before
            .Where(old => !types.Append(ConditionTypes.Reconciling).Any(type => Has(old, "type", type)))
            .Select(old => old.DeepClone());
        var notices = types.Select(type => Condition(type, reason, message, Find(before, type), generation, now));
        var status = new JsonObject
        {
            // Helm and Flux ignore the conditions of an older generation.
            ["observedGeneration"] = generation,
            ["conditions"] = new JsonArray([.. notices, .. conditions]),
        };
        if (typeof(T) == typeof(StoreBackup) || typeof(T) == typeof(StoreRestore))
            status["message"] = message;
        fence.Require();
        var refused = await api.PatchStatusAsync<T>(
            key,
            new JsonObject { ["status"] = status }.ToJsonString(),
            cancellation
        );
        return refused is { NotFound: false } ? refused : null;
    }

    /// <summary>The condition that kubectl shows of a kind, and the one that all of them have.</summary>
    static string[] TypesOf(Type kind) =>
        kind == typeof(StoreCluster) ? [ConditionTypes.Ready, ConditionTypes.Stalled]
        : kind == typeof(StoreBackupSchedule) ? [ScheduleRun.ScheduledCondition, ConditionTypes.Stalled]
        : [ConditionTypes.Stalled];

    static List<JsonObject> ConditionsOf(JsonElement item) =>
        item.TryGetProperty("status", out var status)
        && status.ValueKind == JsonValueKind.Object
        && status.TryGetProperty("conditions", out var conditions)
        && conditions.ValueKind == JsonValueKind.Array
            ?
            [
                .. conditions
                    .EnumerateArray()
                    .Take(MaxConditions)
                    .Select(condition => JsonObject.Create(condition))
                    .OfType<JsonObject>(),
            ]
            : [];

    static JsonObject? Find(List<JsonObject> conditions, string type) =>
        conditions.FirstOrDefault(condition => Has(condition, "type", type));

    static bool Has(JsonObject condition, string field, string text) =>
        condition[field] is JsonValue value && value.TryGetValue<string>(out var said) && said == text;

    static JsonObject Condition(
        string type,
        Reason reason,
        string message,
        JsonObject? before,
        long generation,
        string now
    )
    {
        var status = type == ConditionTypes.Stalled ? "True" : "False";
        return new()
        {
            ["type"] = type,
            ["status"] = status,
            ["reason"] = reason.ToString(),
            ["message"] = message,
            ["observedGeneration"] = generation,
            ["lastTransitionTime"] =
                before is not null && Has(before, "status", status)
                    ? before["lastTransitionTime"]?.DeepClone() ?? now
                    : now,
        };
    }
}
