using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Operator.Api;
using Operator.Core.Auth;
using Operator.Core.Model;
using Operator.Core.Storage;
using Operator.Core.Tls;

namespace Operator.Tests;

/// <summary>Serializes the state of a simulation as text for comparison.</summary>
static class WorldState
{
    static readonly JsonSerializerOptions Indented = new() { WriteIndented = true };

    /// <summary>The fields that differ between runs, such as IDs, times, addresses and the leader.</summary>
    static readonly HashSet<string> Volatile = new(StringComparer.Ordinal)
    {
        "uid",
        "resourceVersion",
        "creationTimestamp",
        "generation",
        "observedGeneration",
        "lastTransitionTime",
        "bootstrapTime",
        "observationTime",
        "startTime",
        "upgradeTime",
        "autoFinalizeTime",
        "podIP",
        "clusterID",
        "backupSetID",
        Annotations.ClusterId,
        "leader",
        "restartCount",
        "term",
        "loaded",
        "nextRenewal",
        "trustedCAs",
        "overlapEndTime",
        "rootSecretVersion",
        "agentLogin",
        "recoverableFrom",
        "recoverableUntil",
        "recoverableRevision",
        "lastFull",
        "completionTime",
        "time",
        "managedFields",
        "planTime",
        "quiesceTime",
        "releasedVolumes",
        "currentRevision",
        "safetyBackup",
        "aboveRevision",
        "formerClusterID",
        "updateRevision",
        PodRevision.Label,
        Annotations.AppliedHash,
        Annotations.Checksum,
        Annotations.AcceptedRevisions,
        Annotations.UpdatedAt,
        Annotations.CertificatesHash,
    };

    /// <summary>
    /// The fields that legitimately depend on a cluster's history, such as used member numbers, pod placement, earlier
    /// container exits and volume sizes.
    /// </summary>
    static readonly HashSet<string> History = new(StringComparer.Ordinal)
    {
        "memberHighWater",
        Annotations.RevisionHighWater,
        "removedMembers",
        "node",
        "nodeName",
        "lastState",
        "storage",
        "storageClassName",
        "blocked",
        "message",
        "phase",
        Annotations.InitialCluster,
    };

    public static string Of(Simulation simulation)
    {
        var state = new JsonObject();
        foreach (var (name, item) in Objects(simulation, Volatile))
            state[name] = item;
        foreach (var member in simulation.Store.Groups.SelectMany(group => group.Members))
            state[$"member/{member.Name}"] = member.Learner ? "learner" : "voter";
        foreach (var group in simulation.Store.Groups)
            AddUsers(simulation, group, state);
        return state.ToJsonString(Indented);
    }

    /// <summary>
    /// Returns a state that is equal for any two simulations with the same current spec, regardless of earlier specs.
    /// Members are renumbered, and fields that depend on history are omitted.
    /// </summary>
    public static string WithoutHistory(Simulation simulation)
    {
        var sets = simulation
            .Table.List("statefulsets")
            .Select(set => ObjectTable.KeyOf(set).Name)
            .Where(name => MemberName.FromAgentName(Scenario.Cluster, name) is null)
            .ToList();
        var lines = new SortedDictionary<string, JsonNode?>(StringComparer.Ordinal);
        foreach (var (name, item) in Objects(simulation, [.. Volatile, .. History]))
        {
            // Skip the PVCs of removed members.
            if (
                name.StartsWith("persistentvolumeclaims/data-", StringComparison.Ordinal)
                && !sets.Contains(name["persistentvolumeclaims/data-".Length..^2])
            )
                continue;
            if (name == $"secrets/{ExternalCertificates.Name}" || IsLeftByCertManager(simulation, name, item))
                continue;
            if (IsRetainedFromAnotherIssuer(simulation, name, item))
                continue;
            if (name.StartsWith("pods/", StringComparison.Ordinal))
                RemoveBootstrapFlags(item);
            if (name.StartsWith("storeclusters/", StringComparison.Ordinal))
            {
                RemoveStorageCondition(item);
                RemoveVolumesRetainedByPolicy(simulation, item);
            }
            if (KeepsEarlierAttributesClass(simulation, name))
                Strip(item, ["volumeAttributesClassName"]);
            // The immutable PVC template keeps the owner of an earlier retention policy. The PVCs are still compared.
            if (name.StartsWith("statefulsets/", StringComparison.Ordinal))
                item["spec"]!["volumeClaimTemplates"]?[0]!["metadata"]!.AsObject().Remove("ownerReferences");
            lines[name] = Sorted(item);
        }

        foreach (var member in simulation.Safety.ActiveGroups.SelectMany(group => group.Members))
            lines[$"member/{member.Name}"] = member.Learner ? "learner" : "voter";
        // Users remain after authentication is disabled, so compare them only while it is enabled.
        foreach (var group in simulation.Safety.ActiveGroups.Where(group => group.Users.Enabled))
            AddUsers(simulation, group, lines);
        var ranks = sets.OrderBy(Number)
            .Select((name, index) => (Number: Number(name), Rank: index + 1))
            .ToDictionary(pair => pair.Number, pair => pair.Rank);
        string Renamed(string text) =>
            Regex.Replace(
                text,
                $@"\b{Scenario.Cluster}-(\d+)\b",
                match =>
                    ranks.TryGetValue(int.Parse(match.Groups[1].Value, CultureInfo.InvariantCulture), out var rank)
                        ? $"{Scenario.Cluster}-{rank}"
                        : match.Value,
                RegexOptions.None,
                TimeSpan.FromSeconds(5)
            );
        var named = lines.OrderBy(line => Renamed(line.Key), StringComparer.Ordinal);
        return Renamed(
            new JsonObject(named.Select(line => KeyValuePair.Create(line.Key, line.Value))).ToJsonString(Indented)
        );
    }

    /// <summary>
    /// Returns whether the object may have the VolumeAttributesClass of an earlier spec. The PVC template of a
    /// StatefulSet is immutable, and the class of a PVC can be replaced but not removed.
    /// </summary>
    static bool KeepsEarlierAttributesClass(Simulation simulation, string name) =>
        name.StartsWith("statefulsets/", StringComparison.Ordinal)
        || (
            name.StartsWith("persistentvolumeclaims/", StringComparison.Ordinal)
            && simulation.Cluster(Scenario.Cluster).Spec.Storage.VolumeAttributesClassName is null
        );

    /// <summary>
    /// Returns whether the object is the Secret of a Certificate that was deleted with its StoreCluster.
    /// </summary>
    static bool IsLeftByCertManager(Simulation simulation, string name, JsonObject item) =>
        name.StartsWith("secrets/", StringComparison.Ordinal)
        && (string?)(item["metadata"]!["annotations"] as JsonObject)?[ManagedCertificates.NameAnnotation]
            is { } certificate
        && simulation.Table.Get("certificates", Simulation.Key(certificate)) is null;

    /// <summary>
    /// Returns whether the object is a self-signed Secret that outlived its StoreCluster, whose successor has another
    /// issuer. The operator never deletes it, because clients may still depend on that CA.
    /// </summary>
    static bool IsRetainedFromAnotherIssuer(Simulation simulation, string name, JsonObject item) =>
        item["metadata"]!["annotations"]?[Annotations.ClusterToken] is not null
        && TlsSides.All.Any(side =>
            !simulation.Cluster(Scenario.Cluster).Spec.Issuer(side).IsSelfSigned
            && (
                name == $"secrets/{SecretNames.CA(Scenario.Cluster, side)}"
                || (side == TlsSide.Client && name == $"secrets/{SecretNames.Applications(Scenario.Cluster)}")
            )
        );

    static int Number(string member) =>
        int.Parse(member[(member.LastIndexOf('-') + 1)..], CultureInfo.InvariantCulture);

    static IEnumerable<(string Name, JsonObject Item)> Objects(Simulation simulation, HashSet<string> omitted)
    {
        var ids = simulation
            .Store.Groups.SelectMany(group =>
                new[]
                {
                    (Text: group.Token, Name: "TOKEN"),
                    (Text: $"--backup-set={group.Id:x16}", Name: "--backup-set=ID"),
                }
            )
            .ToList();
        foreach (var (plural, item) in simulation.Table.All)
        {
            // The pod that checked a restore's backups is named after the UID of its StoreRestore.
            if (plural == "pods" && (string?)item["spec"]!["restartPolicy"] == "Never")
                continue;
            var copy = (JsonObject)item.DeepClone();
            Strip(copy, omitted);
            // The revision number is the generation of the StoreCluster.
            if (plural == "controllerrevisions")
                copy.Remove("revision");
            // The message contains the ID and revision of the safety backup.
            if (plural == "storerestores")
                Strip(copy, ["message"]);
            if (
                plural == "secrets"
                && (
                    copy["metadata"]!["labels"] is not null
                    || copy["data"]![CertificateSecret.CertificateEntry] is not null
                )
            )
                Summarize(copy);
            var text = ids.Aggregate(copy.ToJsonString(), (text, id) =>
                text.Replace(id.Text, id.Name, StringComparison.Ordinal)
            );
            text = Regex.Replace(
                text,
                """(?<=--above-revision=|STORE_REVISION_FLOOR","value":"|revision-floor":")[0-9]+""",
                "N",
                RegexOptions.None,
                TimeSpan.FromSeconds(5)
            );
            yield return ($"{plural}/{ObjectTable.KeyOf(item).Name}", (JsonObject)JsonNode.Parse(text)!);
        }
    }

    /// <summary>
    /// Replaces each Secret value with its number of PEM blocks, because passwords, keys and certificates are generated
    /// randomly.
    /// </summary>
    static void Summarize(JsonObject secret)
    {
        var data = secret["data"]!.AsObject();
        foreach (var name in data.Select(entry => entry.Key).ToList())
            data[name] =
                Encoding.UTF8.GetString(Convert.FromBase64String((string)data[name]!)).Split("-----BEGIN ").Length - 1;
    }

    static void AddUsers(Simulation simulation, StoreGroup group, IDictionary<string, JsonNode?> state)
    {
        var generated = SystemUser
            .All.Select(login =>
                simulation.Table.Get("secrets", Simulation.Key(login.SecretOf(Scenario.Cluster)))?["data"]?["password"]
            )
            .Where(encoded => encoded is not null)
            .Select(encoded => Encoding.UTF8.GetString(Convert.FromBase64String((string)encoded!)))
            .ToList();
        state["authentication"] = group.Users.Enabled ? "on" : "off";
        foreach (var (name, user) in group.Users.Users)
            state[$"user/{name}"] =
                $"{(generated.Contains(user.Password) ? "(from Secret)" : user.Password)}"
                + $" {string.Join(' ', SimulatedAuth.RolesOf(user))}";
    }

    static void Strip(JsonNode? node, HashSet<string> omitted)
    {
        if (node is JsonArray list)
        {
            foreach (var item in list)
                Strip(item, omitted);
        }
        else if (node is JsonObject item)
        {
            foreach (var name in item.Select(pair => pair.Key).ToList())
            {
                if (omitted.Contains(name))
                    item.Remove(name);
                else
                    Strip(item[name], omitted);
            }
        }
    }

    /// <summary>
    /// Removes the bootstrap flags from a pod. A pod keeps its original arguments even after the bootstrap mode
    /// changes. These flags have no effect once the disk contains data.
    /// </summary>
    static void RemoveBootstrapFlags(JsonObject pod)
    {
        var arguments = pod["spec"]!["containers"]![0]!["args"]!.AsArray();
        foreach (
            var argument in arguments
                .Where(argument => ((string)argument!).StartsWith("--initial-cluster", StringComparison.Ordinal))
                .ToList()
        )
            arguments.Remove(argument);
    }

    /// <summary>
    /// Removes the StorageChangeUnsupported condition, because that condition depends on the cluster's existing
    /// volumes.
    /// </summary>
    static void RemoveStorageCondition(JsonObject cluster) =>
        (cluster["status"]?["conditions"] as JsonArray)?.RemoveAll(condition =>
            (string?)condition!["reason"] == nameof(StorageReasons.StorageChangeUnsupported)
        );

    /// <summary>
    /// Removes the PVCs that <c>whenScaled: Retain</c> has kept from the status. Any other unused PVC is a leak.
    /// </summary>
    static void RemoveVolumesRetainedByPolicy(Simulation simulation, JsonObject cluster)
    {
        if (cluster["status"] is not JsonObject status || status["retainedVolumes"] is not JsonArray volumes)
            return;
        volumes.RemoveAll(volume =>
        {
            var claim = simulation.Table.Get("persistentvolumeclaims", Simulation.Key((string)volume!["claimName"]!));
            return (string?)claim?["metadata"]!["annotations"]?[Annotations.Removed] == RetentionPolicySpec.Retain;
        });
        if (volumes.Count == 0)
            status.Remove("retainedVolumes");
    }

    public static JsonNode? Sorted(JsonNode? node) =>
        node switch
        {
            JsonObject item => new JsonObject(
                item.OrderBy(pair => pair.Key, StringComparer.Ordinal)
                    .Select(pair => KeyValuePair.Create(pair.Key, Sorted(pair.Value)))
            ),
            JsonArray list => new JsonArray([.. list.Select(Sorted)]),
            _ => node?.DeepClone(),
        };
}
