using System.Text.Json;
using System.Text.Json.Nodes;
using Operator.Api;
using Operator.Controller.KubernetesApi;
using Operator.Controller.LeaderElection;
using Operator.Core.Backup;
using Operator.Core.Model;

namespace Operator.Controller.Controllers;

/// <summary>
/// Updates an object's status to report that the object cannot be decoded or that its reconcile threw an exception. The
/// writer patches raw JSON, because the typed object may be unavailable.
/// </summary>
sealed class FailureStatusWriter(KubeApi api, LeadershipGuard guard, TimeProvider time)
{
    const int MaxMessageLength = 1024;

    /// <summary>
    /// The maximum number of existing conditions to keep. The operator writes fewer, but a tenant could write
    /// thousands.
    /// </summary>
    const int MaxConditions = 50;

    public async Task<ApiError?> WriteAsync<T>(
        ObjectKey key,
        Reason reason,
        string detail,
        CancellationToken cancellation
    )
        where T : class
    {
        var response = await api.GetJsonAsync<T>(key, cancellation);
        if (response.Error is { } error)
            return error.NotFound ? null : error;
        using var document = response.Value!;
        var message = detail.Length <= MaxMessageLength ? detail : detail[..MaxMessageLength];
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
        var notices = types.Select(Condition);
        var status = new JsonObject
        {
            // Helm and Flux ignore the conditions of an older generation.
            ["observedGeneration"] = generation,
            ["conditions"] = new JsonArray([.. notices, .. conditions]),
        };
        if (typeof(T) == typeof(StoreBackup) || typeof(T) == typeof(StoreRestore))
            status["message"] = message;
        guard.Require();
        var patch = new JsonObject { ["status"] = status };
        var rejected = await api.PatchStatusAsync<T>(key, patch.ToJsonString(), cancellation);
        return rejected is { NotFound: false } ? rejected : null;

        JsonObject Condition(string type)
        {
            var value = type == ConditionTypes.Stalled ? "True" : "False";
            var since = Find(before, type) is { } old && Has(old, "status", value) ? old["lastTransitionTime"] : null;
            return new()
            {
                ["type"] = type,
                ["status"] = value,
                ["reason"] = reason.ToString(),
                ["message"] = message,
                ["observedGeneration"] = generation,
                ["lastTransitionTime"] = since?.DeepClone() ?? now,
            };
        }
    }

    /// <summary>
    /// Returns the condition types to set. These are Stalled, which all kinds have, and the condition that kubectl
    /// displays for the given kind.
    /// </summary>
    static string[] TypesOf(Type kind) =>
        kind == typeof(StoreCluster) || kind == typeof(StoreTenant) ? [ConditionTypes.Ready, ConditionTypes.Stalled]
        : kind == typeof(StoreBackupSchedule) ? [ScheduleRun.ScheduledCondition, ConditionTypes.Stalled]
        : [ConditionTypes.Stalled];

    static List<JsonObject> ConditionsOf(JsonElement item) =>
        ObjectReader.Field(ObjectReader.Field(item, "status"), "conditions")
            is { ValueKind: JsonValueKind.Array } conditions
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
        condition[field] is JsonValue value && value.TryGetValue<string>(out var actual) && actual == text;
}
