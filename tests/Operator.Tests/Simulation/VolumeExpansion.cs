using System.Text.Json.Nodes;

namespace Operator.Tests;

/// <summary>Simulates a storage provider that takes time to expand volumes.</summary>
sealed class VolumeExpansion(ObjectTable table, TimeProvider time)
{
    readonly Dictionary<string, DateTimeOffset> due = new(StringComparer.Ordinal);

    /// <summary>The duration of an expansion, or <c>null</c> if PVCs do not report their capacity.</summary>
    public TimeSpan? Duration { get; set; }

    public void Tick()
    {
        if (Duration is not { } duration)
            return;
        foreach (var claim in table.List("persistentvolumeclaims"))
        {
            var (uid, capacity) = (
                (string)claim["metadata"]!["uid"]!,
                (string?)claim["status"]?["capacity"]?["storage"]
            );
            var requested = (string)claim["spec"]!["resources"]!["requests"]!["storage"]!;
            if (capacity == requested)
                continue;
            if (capacity is not null && due.TryAdd(uid, time.GetUtcNow() + duration))
                continue;
            if (capacity is not null && time.GetUtcNow() < due[uid])
                continue;
            due.Remove(uid);
            var expanded = (JsonObject)claim.DeepClone();
            expanded["status"] = new JsonObject
            {
                ["phase"] = "Bound",
                ["capacity"] = new JsonObject { ["storage"] = requested },
            };
            table.Put("persistentvolumeclaims", expanded);
        }
    }
}
