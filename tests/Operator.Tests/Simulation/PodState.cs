using System.Text.Json.Nodes;
using Operator.Core.Model;

namespace Operator.Tests;

/// <summary>All that a kubelet tells of a pod. As long as it is the same, so is the pod's status.</summary>
sealed record PodState(string Image)
{
    /// <summary>Null while its store does not run.</summary>
    public string? Ip { get; init; }

    public bool Ready { get; init; }

    public int Restarts { get; init; }

    /// <summary>Of its store, when that last ended.</summary>
    public SimulatedExit? LastExit { get; init; }

    /// <summary>When its store began a run that will not last.</summary>
    public DateTimeOffset? CrashesSince { get; init; }

    public bool JustCrashed { get; init; }

    /// <summary>No registry has it.</summary>
    public bool ImageIsMissing { get; init; }

    /// <summary>Of its container that restores; null where none has run.</summary>
    public string? RestoreWords { get; init; }

    /// <summary>Of its container that copies an etcd, while that runs.</summary>
    public string? CopyIp { get; init; }

    /// <param name="pod">As it is: what holds on in it keeps its time.</param>
    public JsonObject Status(JsonObject pod, string now)
    {
        var status = new JsonObject
        {
            ["phase"] =
                (Ip is null && Restarts == 0) || RestoreWords is { Length: > 0 } || CopyIp is not null
                    ? "Pending"
                    : "Running",
            ["conditions"] = new JsonArray(
                Condition(pod, "PodScheduled", true, now),
                Condition(pod, "Ready", Ready, now)
            ),
            ["containerStatuses"] = new JsonArray(Container()),
        };
        if (InitContainer() is { } initial)
            status["initContainerStatuses"] = new JsonArray(initial);
        if ((Ip ?? CopyIp) is { } ip)
            status["podIP"] = ip;
        return status;
    }

    public static JsonObject Condition(JsonObject pod, string type, bool holds, string now)
    {
        var text = holds ? "True" : "False";
        return new JsonObject
        {
            ["type"] = type,
            ["status"] = text,
            ["lastTransitionTime"] = Says(pod, type, holds) ? (string)Find(pod, type)!["lastTransitionTime"]! : now,
        };
    }

    /// <summary>Whether the pod's status has said so before.</summary>
    public static bool Says(JsonObject pod, string type, bool holds) =>
        (string?)Find(pod, type)?["status"] == (holds ? "True" : "False");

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
            ["started"] = Ip is not null || CrashesSince is not null,
            ["state"] = State(),
        };
        if (LastExit is not null)
            container["lastState"] = Ended(LastExit.Code, LastExit.Message);
        return container;
    }

    JsonObject? InitContainer()
    {
        if (CopyIp is not null)
            return Initial(ContainerNames.Migrate, ready: false, 0, Running());
        return RestoreWords is null
            ? null
            : Initial(
                ContainerNames.Restore,
                RestoreWords.Length == 0,
                Restarts,
                Ended(RestoreWords.Length == 0 ? 0 : 1, RestoreWords)
            );
    }

    JsonObject Initial(string name, bool ready, int restarts, JsonObject state) =>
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
        if (CrashesSince is { } since)
            return new JsonObject { ["running"] = new JsonObject { ["startedAt"] = since.UtcDateTime } };
        if (JustCrashed)
            return Ended(LastExit!.Code, LastExit.Message);
        if (ImageIsMissing)
            return Waiting("ImagePullBackOff", $"no registry has {Image}");
        return LastExit is null
            ? Waiting("ContainerCreating", "ContainerCreating")
            : Waiting("CrashLoopBackOff", "CrashLoopBackOff");
    }

    static JsonObject Running() => new() { ["running"] = new JsonObject() };

    static JsonObject Ended(int code, string? message) =>
        new()
        {
            ["terminated"] = new JsonObject { ["exitCode"] = code, ["message"] = message },
        };

    static JsonObject Waiting(string reason, string message) =>
        new()
        {
            ["waiting"] = new JsonObject { ["reason"] = reason, ["message"] = message },
        };
}
