using System.Text.Json.Nodes;
using Operator.Controller.KubernetesApi;
using Operator.Core.Model;

namespace Operator.Tests;

/// <summary>
/// Simulates the Kubernetes controllers and kubelets. It creates pods and PVCs for StatefulSets, schedules and runs
/// pods, and garbage collects objects whose owners are gone.
/// </summary>
sealed class SimulatedKubernetes(ObjectTable table, SimulatedStore store, TimeProvider time, Random? random)
{
    const string Pods = "pods";
    const string Claims = "persistentvolumeclaims";

    readonly Dictionary<string, Sandbox> sandboxes = new(StringComparer.Ordinal);
    readonly HashSet<string> failedNodes = new(StringComparer.Ordinal);
    readonly string[] nodes = ["node-1", "node-2", "node-3", "node-4"];
    int addresses;
    int collected;

    /// <summary>The first two octets of every pod IP.</summary>
    public string Network { get; init; } = "10.1";

    /// <summary>The images that members cannot pull. They pass the image check, as if its node had a copy.</summary>
    public HashSet<string> MissingImages { get; } = new(StringComparer.Ordinal);

    public SimulatedChecks Checks { get; } = new(table, store);

    /// <summary>
    /// The error that rejects every new pod, such as a quota error, or <c>null</c> if pods can be created.
    /// </summary>
    public string? PodRejection { get; set; }

    /// <summary>The StorageClasses that are referenced but do not exist.</summary>
    public HashSet<string> MissingClasses { get; } = new(StringComparer.Ordinal);

    /// <summary>The StorageClasses that provision a volume only after its pod is scheduled.</summary>
    public HashSet<string> WaitForFirstConsumerClasses { get; } = new(StringComparer.Ordinal);

    /// <summary>The pods in which the store process crashes a few seconds after each start.</summary>
    public HashSet<string> Crashing { get; } = new(StringComparer.Ordinal);

    /// <summary>The exit code and message that the pods in <see cref="Crashing"/> report.</summary>
    public SimulatedExit CrashExit { get; set; } = new(1, "panic: simulated crash");

    /// <summary>The names of the agents' pods whose mounted Secrets are not updated.</summary>
    public HashSet<string> StaleAgents { get; } = new(StringComparer.Ordinal);

    /// <summary>Whether all backup agents keep crashing.</summary>
    public bool AgentsCrash { get; set; }

    /// <summary>The PVCs that cannot be mounted. A pod that has one of them does not start.</summary>
    public HashSet<string> UnavailableClaims { get; } = new(StringComparer.Ordinal);

    /// <summary>The number of pods that a ResourceQuota allows.</summary>
    public int MaxPods { get; set; } = int.MaxValue;

    /// <summary>Changes the spec of each new pod, as a LimitRange or a webhook does.</summary>
    public Action<JsonObject>? Admission { get; set; }

    readonly LocalVolumes volumes = new(table);

    public VolumeExpansion Expansion { get; } = new(table, time);

    /// <summary>Makes each new volume local to the node on which its first pod runs.</summary>
    public void UseLocalVolumes() => volumes.Enable(nodes);

    /// <summary>The nodes that accept no new pods because they are full, tainted or cordoned.</summary>
    public HashSet<string> UnschedulableNodes { get; } = new(StringComparer.Ordinal);

    /// <summary>
    /// Powers off a node. Its processes stop, its kubelet stops reporting, and Kubernetes marks its pods as not ready.
    /// </summary>
    public void KillNode(string node)
    {
        failedNodes.Add(node);
        volumes.SetNodeReady(node, ready: false);
    }

    /// <summary>
    /// Evicts the pods of a node, as the node controller does after five minutes. An unreachable kubelet does not
    /// notice the eviction.
    /// </summary>
    public void EvictFrom(string node)
    {
        foreach (var pod in table.List(Pods).Where(pod => NodeOf(pod) == node))
            table.Delete(Pods, ObjectTable.KeyOf(pod));
    }

    /// <summary>Powers a node back on. Its kubelet starts the pods that still exist.</summary>
    public void PowerOnNode(string node)
    {
        failedNodes.Remove(node);
        volumes.SetNodeReady(node, ready: true);
    }

    /// <summary>Removes an object immediately, and stops its process if it is a pod.</summary>
    public void ForceRemove(string plural, JsonObject item)
    {
        if (sandboxes.Remove((string)item["metadata"]!["uid"]!, out var sandbox) && sandbox.Process is { } process)
            store.Stop(process);
        store.Backups.StopPod(item);
        table.Remove(plural, ObjectTable.KeyOf(item));
    }

    /// <summary>Returns the node that a pod is scheduled on, or an empty string.</summary>
    public static string NodeOf(JsonObject pod) => (string?)pod["spec"]!["nodeName"] ?? "";

    /// <summary>Runs every controller and kubelet once.</summary>
    public void Tick()
    {
        CollectGarbage();
        foreach (var set in table.List("statefulsets"))
            Sync(Observe(set));
        foreach (var pod in table.List(Pods))
        {
            if ((string?)pod["spec"]!["restartPolicy"] == "Never")
                Checks.Run(pod);
            else
                Run(pod);
        }

        AssignLoadBalancerAddresses();
        ReleaseClaims();
        Expansion.Tick();
    }

    /// <summary>Assigns an address to every LoadBalancer Service, as a cloud provider does.</summary>
    void AssignLoadBalancerAddresses()
    {
        foreach (var service in table.List("services"))
        {
            if ((string?)service["spec"]!["type"] != "LoadBalancer" || service["status"] is not null)
                continue;
            var given = (JsonObject)service.DeepClone();
            given["status"] = JsonNode.Parse("""{"loadBalancer":{"ingress":[{"ip":"203.0.113.7"}]}}""");
            table.Put("services", given);
        }
    }

    void CollectGarbage()
    {
        // Objects can only become orphaned through a change, so skip the scan if nothing has changed.
        if (collected == table.History.Count)
            return;
        collected = table.History.Count;
        var uids = table.All.Select(item => (string)item.Object["metadata"]!["uid"]!).ToHashSet(StringComparer.Ordinal);
        foreach (var (plural, item) in table.All)
        {
            if (
                item["metadata"]!["ownerReferences"] is JsonArray { Count: > 0 } owners
                && !owners.Any(owner => uids.Contains((string)owner!["uid"]!))
            )
                table.Delete(plural, ObjectTable.KeyOf(item));
        }
    }

    /// <summary>
    /// Updates the status of a StatefulSet. Identical pod templates produce the same update revision.
    /// </summary>
    JsonObject Observe(JsonObject set)
    {
        var generation = (int)set["metadata"]!["generation"]!;
        if ((int?)set["status"]?["observedGeneration"] == generation)
            return set;
        var observed = (JsonObject)set.DeepClone();
        observed["status"] = new JsonObject
        {
            ["observedGeneration"] = generation,
            ["updateRevision"] = Fingerprint.Of(WorldState.Sorted(set["spec"]!["template"])!.ToJsonString()),
        };
        return table.Put("statefulsets", observed);
    }

    /// <summary>
    /// Creates the pod and the PVC of a single-replica StatefulSet. A replacement pod is created only after the old pod
    /// has terminated.
    /// </summary>
    void Sync(JsonObject set)
    {
        if (set["metadata"]!["deletionTimestamp"] is not null)
            return;
        var key = ObjectTable.KeyOf(set);
        var pod = new ObjectKey(key.Namespace, $"{key.Name}-0");
        if ((int?)set["spec"]!["replicas"] == 0)
        {
            if (table.Get(Pods, pod) is { } surplus && surplus["metadata"]!["deletionTimestamp"] is null)
                table.Delete(Pods, pod);
            return;
        }

        if (table.Get(Pods, pod) is not null)
            return;
        var claim = new ObjectKey(key.Namespace, $"data-{pod.Name}");
        if (table.Get(Claims, claim) is { } existing)
        {
            if (existing["metadata"]!["deletionTimestamp"] is not null)
                return;
        }
        else if (set["spec"]!["volumeClaimTemplates"] is null)
        {
            CreatePod(set, pod);
            return;
        }
        else if (table.OverQuota(claim.Name) is { } quotaError)
        {
            RecordWarning(
                "StatefulSet",
                set,
                "FailedCreate",
                $"create Claim {claim.Name} for Pod {pod.Name} in StatefulSet {key.Name} failed error: {quotaError}"
            );
            return;
        }
        else
        {
            var template = set["spec"]!["volumeClaimTemplates"]![0]!;
            var created = table.Create(Claims, CreateObject(claim, template["metadata"]!, template["spec"]!));
            if (
                (string?)template["spec"]!["storageClassName"] is { } name
                && MissingClasses.Union(WaitForFirstConsumerClasses).Contains(name)
            )
            {
                var pending = (JsonObject)created.DeepClone();
                pending["status"] = new JsonObject { ["phase"] = "Pending" };
                table.Put(Claims, pending);
                var message = $"storageclass.storage.k8s.io \"{name}\" not found";
                if (MissingClasses.Contains(name))
                    RecordWarning("PersistentVolumeClaim", created, "ProvisioningFailed", message);
            }
        }

        CreatePod(set, pod);
    }

    void CreatePod(JsonObject set, ObjectKey pod)
    {
        var key = ObjectTable.KeyOf(set);
        if ((PodRejection ?? (table.List(Pods).Count < MaxPods ? null : "exceeded quota")) is { } rejection)
        {
            RecordWarning(
                "StatefulSet",
                set,
                "FailedCreate",
                $"create Pod {pod.Name} in StatefulSet {key.Name} failed error: pods \"{pod.Name}\" is forbidden:"
                    + $" {rejection}"
            );
            return;
        }

        var newPod = CreateObject(pod, set["spec"]!["template"]!["metadata"]!, set["spec"]!["template"]!["spec"]!);
        if (SimulatedPods.Rejection(pod.Name, newPod["spec"]!.AsObject()) is { } validationError)
        {
            RecordWarning(
                "StatefulSet",
                set,
                "FailedCreate",
                $"create Pod {pod.Name} in StatefulSet {key.Name} failed error: {validationError}"
            );
            return;
        }

        Admission?.Invoke(newPod["spec"]!.AsObject());
        newPod["metadata"]!["labels"]![PodRevision.Label] = set["status"]!["updateRevision"]!.DeepClone();
        newPod["metadata"]!["ownerReferences"] = new JsonArray(
            new JsonObject
            {
                ["apiVersion"] = "apps/v1",
                ["kind"] = "StatefulSet",
                ["name"] = key.Name,
                ["uid"] = set["metadata"]!["uid"]!.DeepClone(),
                ["controller"] = true,
            }
        );
        table.Create(Pods, newPod);
    }

    /// <summary>
    /// Records a Warning event. To keep the history short, the timestamp of a repeated event is updated at most once a
    /// minute.
    /// </summary>
    void RecordWarning(string kind, JsonObject involvedObject, string reason, string message)
    {
        var (key, uid) = (ObjectTable.KeyOf(involvedObject), (string)involvedObject["metadata"]!["uid"]!);
        var name = $"{key.Name}.{uid}.{reason}.{Fingerprint.Of(message)}";
        if (table.Get("events", key with { Name = name }) is { } before)
        {
            if (
                time.GetUtcNow() - DateTimeOffset.Parse((string)before["lastTimestamp"]!, null)
                < TimeSpan.FromMinutes(1)
            )
                return;
            var again = (JsonObject)before.DeepClone();
            again["lastTimestamp"] = table.Now;
            table.Put("events", again);
            return;
        }

        table.Create(
            "events",
            new JsonObject
            {
                ["metadata"] = new JsonObject { ["name"] = name, ["namespace"] = key.Namespace },
                ["involvedObject"] = new JsonObject
                {
                    ["kind"] = kind,
                    ["name"] = key.Name,
                    ["uid"] = uid,
                },
                ["type"] = "Warning",
                ["reason"] = reason,
                ["message"] = message,
                ["lastTimestamp"] = table.Now,
            }
        );
    }

    static JsonObject CreateObject(ObjectKey key, JsonNode metadata, JsonNode spec)
    {
        var named = (JsonObject)metadata.DeepClone();
        named["namespace"] = key.Namespace;
        named["name"] = key.Name;
        return new JsonObject { ["metadata"] = named, ["spec"] = spec.DeepClone() };
    }

    void Run(JsonObject pod)
    {
        if (failedNodes.Contains(NodeOf(pod)))
        {
            MarkUnreachable(pod);
            return;
        }

        if (
            NodeOf(pod).Length == 0
            && pod["metadata"]!["deletionTimestamp"] is null
            && (Schedule(pod) is null || (string?)volumes.Claim(pod)?["status"]?["phase"] == "Pending")
        )
        {
            MarkUnschedulable(pod);
            return;
        }

        var uid = (string)pod["metadata"]!["uid"]!;
        if (!sandboxes.TryGetValue(uid, out var sandbox))
            sandboxes[uid] = sandbox = new Sandbox { StartAt = JitteredTimeAfter(1) };
        if (pod["metadata"]!["deletionTimestamp"] is not null)
        {
            Terminate(pod, sandbox);
            return;
        }

        if (AgentOf(pod) is { } agent && agent == pod["spec"]!["containers"]![0])
        {
            RunSeparateAgent(pod, agent, sandbox);
            return;
        }

        if (sandbox.Process is { } process && process.Group.Find(process.MemberId) is null)
        {
            store.Stop(process);
            (sandbox.Process, sandbox.LastExit, sandbox.StartAt) = (null, SimulatedExit.Removed, JitteredTimeAfter(10));
            sandbox.Restarts++;
        }

        var image = (string)pod["spec"]!["containers"]![0]!["image"]!;
        if (Crashing.Contains(ObjectTable.KeyOf(pod).Name))
            Crash(sandbox);
        else if (sandbox.Process is null && time.GetUtcNow() >= sandbox.StartAt && !MissingImages.Contains(image))
            Start(pod, sandbox);
        if (
            sandbox is { Process: not null, Certificates: { } certificates }
            && (
                time.GetUtcNow() >= certificates.RefreshAt
                || !JsonNode.DeepEquals(sandbox.Annotations, AnnotationsOf(pod))
            )
        )
        {
            sandbox.Annotations = AnnotationsOf(pod)?.DeepClone();
            certificates.Refresh(table, JitteredTimeAfter(20));
        }

        Report(pod, sandbox, image);
    }

    void RunSeparateAgent(JsonObject pod, JsonNode agent, Sandbox sandbox)
    {
        var files = sandbox.Certificates ??= MountedSecrets.Of(pod, only: SimulatedTls.Client)!;
        var isDue =
            time.GetUtcNow() >= files.RefreshAt || !JsonNode.DeepEquals(sandbox.Annotations, AnnotationsOf(pod));
        if (!store.Backups.RunsPod(pod) || (isDue && !StaleAgents.Contains(ObjectTable.KeyOf(pod).Name)))
        {
            sandbox.Annotations = AnnotationsOf(pod)?.DeepClone();
            files.Refresh(table, time.GetUtcNow() + TimeSpan.FromSeconds(20));
        }

        if (store.Backups.RunsPod(pod))
            return;
        var next = (JsonObject)pod.DeepClone();
        next["spec"]!["nodeName"] ??= Schedule(pod);
        next["status"] = new JsonObject { ["phase"] = "Pending" };
        if (time.GetUtcNow() >= sandbox.StartAt && MountVolumes(pod))
        {
            var ip = AddressOf(++addresses);
            next["status"] = new JsonObject { ["phase"] = "Running", ["podIP"] = ip };
            store.Backups.StartPod(pod, ip, AgentFlagsOf(pod, agent), files);
        }

        if (!JsonNode.DeepEquals(next, pod))
            table.Put(Pods, next);
    }

    /// <summary>Returns whether all PVCs of a pod can be mounted, and records a warning otherwise.</summary>
    bool MountVolumes(JsonObject pod)
    {
        var claims = pod["spec"]!["volumes"]!.AsArray().Select(ClaimOf).OfType<string>();
        if (claims.FirstOrDefault(UnavailableClaims.Contains) is not { } claim)
            return true;
        RecordWarning("Pod", pod, "FailedMount", $"the server of volume {claim} does not respond");
        return false;
    }

    static string? ClaimOf(JsonNode? volume) => (string?)volume!["persistentVolumeClaim"]?["claimName"];

    /// <summary>
    /// Simulates a crash loop: the store runs for a few seconds, exits, and is restarted with exponential backoff.
    /// </summary>
    void Crash(Sandbox sandbox)
    {
        if (sandbox.Process is { } process)
            store.Stop(process);
        if (sandbox.Process is null && sandbox.CrashingSince is null && time.GetUtcNow() < sandbox.StartAt)
            return;
        (sandbox.Process, sandbox.CrashingSince) = (null, sandbox.CrashingSince ?? time.GetUtcNow());
        if (time.GetUtcNow() - sandbox.CrashingSince < TimeSpan.FromSeconds(4))
            return;
        (sandbox.LastExit, sandbox.CrashingSince, sandbox.CrashedAt) = (CrashExit, null, time.GetUtcNow());
        sandbox.StartAt = JitteredTimeAfter(Math.Min(300, 10 * Math.Pow(2, Math.Min(sandbox.Restarts++, 10))));
    }

    /// <summary>Returns the pod IP with the given number. Each start of a store process uses the next number.</summary>
    public string AddressOf(int number) => $"{Network}.{number / 250}.{number % 250 + 1}";

    /// <summary>Returns the annotations of a pod. Changing them makes the kubelet refresh the pod's volumes.</summary>
    static JsonNode? AnnotationsOf(JsonObject pod) => pod["metadata"]!["annotations"];

    void Start(JsonObject pod, Sandbox sandbox)
    {
        var claim = table.Get(
            Claims,
            new ObjectKey(ObjectTable.KeyOf(pod).Namespace, $"data-{ObjectTable.KeyOf(pod).Name}")
        );
        if (claim is null || !MountVolumes(pod))
            return;
        sandbox.Certificates ??= MountedSecrets.Of(pod);
        sandbox.Annotations = AnnotationsOf(pod)?.DeepClone();
        // A pod does not start while its Secret is missing. The kubelet retries later.
        if (sandbox.Certificates?.Refresh(table, JitteredTimeAfter(20)) == false)
            return;
        var hasData = store.DiskOf((string)claim["metadata"]!["uid"]!).Group is not null;
        if (!Restore(pod, sandbox, hasData, out var restored))
            return;
        var containers = pod["spec"]!["containers"]!.AsArray();
        var parsedFlags = FlagsOf(containers[0]!);
        if ((containers[0]!["env"] as JsonArray)?.Any(one => (string?)one!["name"] == "STORE_PEER_NAMESPACE") == true)
            parsedFlags["peer-namespace"] = ObjectTable.KeyOf(pod).Namespace;
        var variables = containers[0]!["env"]?.AsArray() ?? [];
        if (variables.FirstOrDefault(one => (string?)one!["name"] == "STORE_REVISION_FLOOR") is { } floor)
            parsedFlags["revision-floor"] = (string)floor["value"]!;
        if (parsedFlags.ContainsKey("require-auth"))
        {
            if (SecretVariable(pod, "STORE_AUTH_SETUP_PASSWORD") is not { } password)
                return;
            parsedFlags["auth-setup-password"] = password;
        }
        var agent = AgentOf(pod);
        (sandbox.Process, sandbox.LastExit) = store.Start(
            AddressOf(++addresses),
            (string)claim["metadata"]!["uid"]!,
            (string)containers[0]!["image"]!,
            parsedFlags,
            sandbox.Certificates,
            agent is null ? null : AgentFlagsOf(pod, agent),
            restored
        );
        if (sandbox.Process is not null)
            return;
        sandbox.StartAt = JitteredTimeAfter(Math.Min(300, 5 * Math.Pow(2, Math.Min(sandbox.Restarts++, 10))));
    }

    /// <summary>
    /// Returns the value of an environment variable that is read from a Secret. Returns <c>null</c> if the Secret or
    /// the key is missing, which prevents the container from starting.
    /// </summary>
    string? SecretVariable(JsonObject pod, string name)
    {
        var variables = pod["spec"]!["containers"]![0]!["env"]!.AsArray();
        var source = variables.Single(variable => (string?)variable!["name"] == name)!["valueFrom"]!["secretKeyRef"]!;
        var secret = table.Get("secrets", ObjectTable.KeyOf(pod) with { Name = (string)source["name"]! });
        return (string?)secret?["data"]?[(string)source["key"]!] is { } value
            ? System.Text.Encoding.UTF8.GetString(Convert.FromBase64String(value))
            : null;
    }

    /// <summary>Runs the restore init container, if the pod has one.</summary>
    /// <returns><c>false</c> if the restore failed. The store does not start until a retry succeeds.</returns>
    bool Restore(JsonObject pod, Sandbox sandbox, bool hasData, out IReadOnlyDictionary<string, string>? flags)
    {
        sandbox.RestoreMessage = null;
        flags = null;
        if (
            (pod["spec"]!["initContainers"] as JsonArray)?.FirstOrDefault(container =>
                (string)container!["name"]! == ContainerNames.Restore
            )
            is not { } restore
        )
            return true;
        var parsedFlags = FlagsOf(pod, restore);
        // A snapshot is passed as the first positional argument.
        parsedFlags.TryAdd("location", (string)restore["args"]![0]!);
        var location = parsedFlags["location"];
        var existing = parsedFlags.GetValueOrDefault("existing-backups");
        if (existing is not null && (hasData || store.Backups.IsEmpty(location)))
            return true;
        flags = parsedFlags;
        sandbox.RestoreMessage = store.Backups.Restore(location);
        if (existing == "fail" && sandbox.RestoreMessage.Length == 0)
            sandbox.RestoreMessage = $"store: {location} already contains backups";
        if (sandbox.RestoreMessage.Length == 0)
            return true;
        sandbox.StartAt = JitteredTimeAfter(Math.Min(300, 5 * Math.Pow(2, Math.Min(sandbox.Restarts++, 10))));
        return false;
    }

    /// <summary>Parses the flags in a container's arguments.</summary>
    static Dictionary<string, string> FlagsOf(JsonNode container) =>
        SimulatedStore.Flags(container["args"]!.AsArray().Select(argument => (string)argument!));

    /// <summary>Parses the flags of a container that uses backups. A PVC acts as the bucket with its name.</summary>
    internal static Dictionary<string, string> FlagsOf(JsonObject pod, JsonNode container)
    {
        var buckets = (
            from mount in container["volumeMounts"] as JsonArray ?? []
            from volume in pod["spec"]!["volumes"] as JsonArray ?? []
            where (string?)volume!["name"] == (string?)mount!["name"] && ClaimOf(volume) is not null
            select ((string)mount!["mountPath"]!, $"s3://{ClaimOf(volume)}")
        ).ToDictionary(StringComparer.Ordinal);
        return FlagsOf(container)
            .ToDictionary(
                flag => flag.Key,
                flag => buckets.GetValueOrDefault(flag.Value, flag.Value),
                StringComparer.Ordinal
            );
    }

    /// <summary>Returns an agent's flags, with the content of its password file as "password".</summary>
    Dictionary<string, string> AgentFlagsOf(JsonObject pod, JsonNode agent)
    {
        var flags = FlagsOf(pod, agent);
        var login = pod["spec"]!["volumes"]!
            .AsArray()
            .FirstOrDefault(volume => (string?)volume!["name"] == "backup-login");
        if (
            (string?)login?["secret"]?["secretName"] is { } name
            && table.Get("secrets", ObjectTable.KeyOf(pod) with { Name = name }) is { } secret
            && (string?)secret["data"]?[Path.GetFileName(flags["password-file"])] is { } value
        )
            flags["password"] = System.Text.Encoding.UTF8.GetString(Convert.FromBase64String(value));
        return flags;
    }

    static JsonNode? AgentOf(JsonObject pod) =>
        pod["spec"]!["containers"]!
            .AsArray()
            .FirstOrDefault(container => (string)container!["name"]! == ContainerNames.Agent);

    void Terminate(JsonObject pod, Sandbox sandbox)
    {
        sandbox.TerminateAt ??= JitteredTimeAfter(2);
        if (time.GetUtcNow() < sandbox.TerminateAt)
            return;
        if (sandbox.Process is not null)
            store.Stop(sandbox.Process);
        store.Backups.StopPod(pod);
        sandboxes.Remove((string)pod["metadata"]!["uid"]!);
        table.Remove(Pods, ObjectTable.KeyOf(pod));
    }

    /// <summary>Removes terminating PVCs that no pod uses anymore.</summary>
    void ReleaseClaims()
    {
        foreach (var claim in table.List(Claims).Where(claim => claim["metadata"]!["deletionTimestamp"] is not null))
        {
            var key = ObjectTable.KeyOf(claim);
            if (table.Get(Pods, new ObjectKey(key.Namespace, key.Name["data-".Length..])) is null)
                table.Remove(Claims, key);
        }
    }

    void Report(JsonObject pod, Sandbox sandbox, string image)
    {
        var state = new PodState(image)
        {
            Ip = sandbox.Process?.Ip,
            Ready = sandbox.Process is { } process && store.Ready(process),
            Restarts = sandbox.Restarts,
            AgentIsDown = AgentsCrash && AgentOf(pod) is not null,
            LastExit = sandbox.LastExit,
            CrashingSince = sandbox.CrashingSince,
            JustCrashed = time.GetUtcNow() - sandbox.CrashedAt < TimeSpan.FromSeconds(2),
            ImageIsMissing = MissingImages.Contains(image),
            RestoreMessage = sandbox.RestoreMessage,
        };
        if (sandbox.LastReport is { } last && last.Pod == pod && last.State == state)
        {
            volumes.Bind(pod, NodeOf(pod));
            return;
        }

        var next = (JsonObject)pod.DeepClone();
        next["spec"]!["nodeName"] ??= Schedule(pod);
        volumes.Bind(pod, NodeOf(next));
        next["status"] = state.Status(pod, table.Now);
        sandbox.LastReport = (table.Put(Pods, next), state);
    }

    /// <summary>
    /// Selects a node for a pod. Among the available nodes that can access the pod's volume, the node with the fewest
    /// members of its cluster is chosen, then the one whose zone has the fewest, and then the one with the fewest pods.
    /// Returns <c>null</c> if no node qualifies.
    /// </summary>
    string? Schedule(JsonObject pod) =>
        nodes
            .Where(node =>
                !failedNodes.Contains(node) && !UnschedulableNodes.Contains(node) && volumes.CanSchedule(pod, node)
            )
            .MinBy(node =>
            {
                var others = table.List(Pods).Where(other => NodeOf(other) == node && other != pod).ToList();
                var members = table
                    .List(Pods)
                    .Where(other => ClusterOf(other) == ClusterOf(pod) && other != pod)
                    .ToList();
                var inZone = ZoneOf(node) is { } zone ? members.Count(member => ZoneOf(NodeOf(member)) == zone) : 0;
                return (members.Count(member => NodeOf(member) == node), inZone, others.Count);
            });

    string? ZoneOf(string node) =>
        (string?)table.Get("nodes", new ObjectKey("", node))?["metadata"]!["labels"]![Api.SpreadSpec.Zone];

    static string? ClusterOf(JsonObject pod) => (string?)pod["metadata"]!["labels"]?[Labels.Cluster];

    /// <summary>
    /// Marks a pod as unschedulable. The message uses the scheduler's current wording, which may change.
    /// </summary>
    void MarkUnschedulable(JsonObject pod)
    {
        if (PodState.HasCondition(pod, "PodScheduled", false))
            return;
        var next = (JsonObject)pod.DeepClone();
        var scheduled = PodState.Condition(pod, "PodScheduled", false, table.Now);
        scheduled["message"] = "0/4 nodes are available: 4 node(s) had volume node affinity conflict.";
        next["status"] = new JsonObject { ["phase"] = "Pending", ["conditions"] = new JsonArray(scheduled) };
        table.Put(Pods, next);
    }

    /// <summary>
    /// Marks a pod on a failed node as not ready, as the node controller does. Its containers are still reported as
    /// running.
    /// </summary>
    void MarkUnreachable(JsonObject pod)
    {
        if (sandboxes.Remove((string)pod["metadata"]!["uid"]!, out var sandbox) && sandbox.Process is { } process)
            store.Stop(process);
        store.Backups.StopPod(pod);
        if (pod["status"]?["conditions"] is null || PodState.HasCondition(pod, "Ready", false))
            return;
        var next = (JsonObject)pod.DeepClone();
        next["status"]!["conditions"] = new JsonArray(
            PodState.Condition(pod, "PodScheduled", true, table.Now),
            PodState.Condition(pod, "Ready", false, table.Now)
        );
        table.Put(Pods, next);
    }

    /// <summary>Returns a time approximately the given number of seconds from now.</summary>
    DateTimeOffset JitteredTimeAfter(double seconds) =>
        time.GetUtcNow() + TimeSpan.FromSeconds(seconds * (0.5 + (random?.NextDouble() ?? 0.5)));
}
