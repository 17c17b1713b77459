using System.Text.Json.Nodes;
using Operator.Core.Model;

namespace Operator.Tests;

/// <summary>
/// Describes everything that the kubelet reports about a pod. Equal states produce the same pod status.
/// </summary>
sealed record PodState(string Image)
{
    /// <summary>The pod IP, or <c>null</c> while the store is not running.</summary>
    public string? Ip { get; init; }

    public bool Ready { get; init; }

    public int Restarts { get; init; }

    /// <summary>The last exit of the store container.</summary>
    public SimulatedExit? LastExit { get; init; }

    /// <summary>The time at which the store container started, if that container is going to crash.</summary>
    public DateTimeOffset? CrashingSince { get; init; }

    public bool JustCrashed { get; init; }

    /// <summary>Whether the backup agent is in a crash loop, which makes the pod unready.</summary>
    public bool AgentIsDown { get; init; }

    /// <summary>Whether the image cannot be pulled.</summary>
    public bool ImageIsMissing { get; init; }

    /// <summary>The termination message of the restore container, or <c>null</c> if it has not run.</summary>
    public string? RestoreMessage { get; init; }

    /// <summary>
    /// Builds the pod status. Conditions that have not changed in <paramref name="pod"/> keep their transition time.
    /// </summary>
    public JsonObject Status(JsonObject pod, string now)
    {
        var status = new JsonObject
        {
            ["phase"] = (Ip is null && Restarts == 0) || RestoreMessage is { Length: > 0 } ? "Pending" : "Running",
            ["conditions"] = new JsonArray(
                Condition(pod, "PodScheduled", true, now),
                Condition(pod, "Ready", Ready && !AgentIsDown, now)
            ),
            ["containerStatuses"] = new JsonArray(Container()),
        };
        if (AgentIsDown)
        {
            var agent = StatusOf(ContainerNames.Agent, ready: false, restarts: 3, Terminated(137, message: null));
            status["containerStatuses"]!.AsArray().Add(agent);
            status["conditions"]!.AsArray().Add(Condition(pod, "ContainersReady", false, now));
        }
        if (InitContainer() is { } initial)
            status["initContainerStatuses"] = new JsonArray(initial);
        if (Ip is { } ip)
            status["podIP"] = ip;
        return status;
    }

    public static JsonObject Condition(JsonObject pod, string type, bool isTrue, string now)
    {
        var text = isTrue ? "True" : "False";
        return new JsonObject
        {
            ["type"] = type,
            ["status"] = text,
            ["lastTransitionTime"] = HasCondition(pod, type, isTrue)
                ? (string)Find(pod, type)!["lastTransitionTime"]!
                : now,
        };
    }

    /// <summary>Returns whether the pod already has a condition with the given type and status.</summary>
    public static bool HasCondition(JsonObject pod, string type, bool isTrue) =>
        (string?)Find(pod, type)?["status"] == (isTrue ? "True" : "False");

    static JsonNode? Find(JsonObject pod, string type) =>
        (pod["status"]?["conditions"] as JsonArray)?.FirstOrDefault(condition => (string)condition!["type"]! == type);

    JsonObject Container()
    {
        var container = new JsonObject
        {
            ["name"] = "store",
            ["image"] = Image,
            ["imageID"] = Image,
            ["ready"] = Ready,
            ["restartCount"] = Restarts,
            ["started"] = Ip is not null || CrashingSince is not null,
            ["state"] = State(),
        };
        if (LastExit is not null)
            container["lastState"] = Terminated(LastExit.Code, LastExit.Message);
        return container;
    }

    JsonObject? InitContainer() =>
        RestoreMessage is null
            ? null
            : StatusOf(
                ContainerNames.Restore,
                RestoreMessage.Length == 0,
                Restarts,
                Terminated(RestoreMessage.Length == 0 ? 0 : 1, RestoreMessage)
            );

    JsonObject StatusOf(string name, bool ready, int restarts, JsonObject state) =>
        new()
        {
            ["name"] = name,
            ["image"] = Image,
            ["imageID"] = Image,
            ["ready"] = ready,
            ["restartCount"] = restarts,
            ["state"] = state,
        };

    JsonObject State()
    {
        if (Ip is not null)
            return Running();
        if (CrashingSince is { } since)
            return new JsonObject { ["running"] = new JsonObject { ["startedAt"] = since.UtcDateTime } };
        if (JustCrashed)
            return Terminated(LastExit!.Code, LastExit.Message);
        if (ImageIsMissing)
            return Waiting("ImagePullBackOff", $"image {Image} not found");
        return LastExit is null
            ? Waiting("ContainerCreating", "ContainerCreating")
            : Waiting("CrashLoopBackOff", "CrashLoopBackOff");
    }

    static JsonObject Running() => new() { ["running"] = new JsonObject() };

    public static JsonObject Terminated(int code, string? message) =>
        new()
        {
            ["terminated"] = new JsonObject { ["exitCode"] = code, ["message"] = message },
        };

    public static JsonObject Waiting(string reason, string message) =>
        new()
        {
            ["waiting"] = new JsonObject { ["reason"] = reason, ["message"] = message },
        };
}
