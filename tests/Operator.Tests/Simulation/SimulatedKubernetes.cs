using System.Text.Json.Nodes;
using Operator.Controller.KubernetesApi;
using Operator.Core.Model;

namespace Operator.Tests;

/// <summary>The controllers and the kubelets: StatefulSets get pods and volumes, pods get nodes and processes, what
/// lost its owner goes.</summary>
sealed class SimulatedKubernetes(ObjectTable table, SimulatedStore store, TimeProvider time, Random? chance)
{
    const string Pods = "pods";
    const string Claims = "persistentvolumeclaims";

    readonly Dictionary<string, Sandbox> sandboxes = new(StringComparer.Ordinal);
    readonly HashSet<string> silent = new(StringComparer.Ordinal);
    readonly string[] nodes = ["node-1", "node-2", "node-3", "node-4"];
    int addresses;
    int collected;

    /// <summary>The first half of every pod's address.</summary>
    public string Network { get; init; } = "10.1";

    /// <summary>Images that no registry has.</summary>
    public HashSet<string> MissingImages { get; } = new(StringComparer.Ordinal);

    /// <summary>What is said against any new pod, as a quota does; null when they may be made.</summary>
    public string? RefusesPods { get; set; }

    /// <summary>StorageClasses that somebody has named and nobody made.</summary>
    public HashSet<string> MissingClasses { get; } = new(StringComparer.Ordinal);

    /// <summary>StorageClasses that provide a volume only once its pod is scheduled.</summary>
    public HashSet<string> WaitingClasses { get; } = new(StringComparer.Ordinal);

    /// <summary>Pods whose store ends by itself some seconds after each start.</summary>
    public HashSet<string> Crashing { get; } = new(StringComparer.Ordinal);

    /// <summary>How it exits then.</summary>
    public SimulatedExit CrashExit { get; set; } = new(1, "panic: out of luck");

    readonly LocalVolumes volumes = new(table);

    public GrowingVolumes Growth { get; } = new(table, time);

    /// <summary>From now on a volume is a disk of the node on which its first pod runs.</summary>
    public void UseLocalVolumes() => volumes.Use(nodes);

    /// <summary>Nodes that take no new pod: full, tainted or cordoned.</summary>
    public HashSet<string> Closed { get; } = new(StringComparer.Ordinal);

    /// <summary>The node's power is cut: its processes end, its kubelet says nothing any more, and Kubernetes calls its
    /// pods unready.</summary>
    public void KillNode(string node)
    {
        silent.Add(node);
        volumes.Tell(node, ready: false);
    }

    /// <summary>What the node's controller does five minutes later. Nobody on the node hears of it.</summary>
    public void EvictFrom(string node)
    {
        foreach (var pod in table.List(Pods).Where(pod => NodeOf(pod) == node))
            table.Delete(Pods, ObjectTable.KeyOf(pod));
    }

    /// <summary>Its power is back: its kubelet starts the pods that are still there.</summary>
    public void ReviveNode(string node)
    {
        silent.Remove(node);
        volumes.Tell(node, ready: true);
    }

    /// <summary>An object is gone at once, with the process that it stood for.</summary>
    public void Forget(string plural, JsonObject item)
    {
        if (sandboxes.Remove((string)item["metadata"]!["uid"]!, out var sandbox) && sandbox.Process is { } process)
            store.Stop(process);
        table.Remove(plural, ObjectTable.KeyOf(item));
    }

    /// <summary>The node that a pod was put on.</summary>
    public static string NodeOf(JsonObject pod) => (string?)pod["spec"]!["nodeName"] ?? "";

    /// <summary>Everybody has one turn.</summary>
    public void Tick()
    {
        CollectGarbage();
        foreach (var set in table.List("statefulsets"))
            Sync(Observe(set));
        foreach (var pod in table.List(Pods))
            Run(pod);
        Balance();
        ReleaseClaims();
        Growth.Tick();
    }

    /// <summary>A cloud gives every load balancer an address.</summary>
    void Balance()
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
        // Where nothing has changed nobody lost an owner.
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

    /// <summary>Equal templates have the same revision.</summary>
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

    /// <summary>One pod and its volume for each StatefulSet (all have one replica); a pod that is still going is waited
    /// for.</summary>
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
        if (table.Get(Claims, claim) is { } there)
        {
            if (there["metadata"]!["deletionTimestamp"] is not null)
                return;
        }
        else if (table.OverQuota(claim.Name) is { } over)
        {
            Complain(
                "StatefulSet",
                set,
                "FailedCreate",
                $"create Claim {claim.Name} for Pod {pod.Name} in StatefulSet {key.Name} failed error: {over}"
            );
            return;
        }
        else
        {
            var template = set["spec"]!["volumeClaimTemplates"]![0]!;
            var asked = table.Create(Claims, Named(claim, template["metadata"]!, template["spec"]!));
            if (
                (string?)template["spec"]!["storageClassName"] is { } name
                && MissingClasses.Union(WaitingClasses).Contains(name)
            )
            {
                var pending = (JsonObject)asked.DeepClone();
                pending["status"] = new JsonObject { ["phase"] = "Pending" };
                table.Put(Claims, pending);
                var said = $"storageclass.storage.k8s.io \"{name}\" not found";
                if (MissingClasses.Contains(name))
                    Complain("PersistentVolumeClaim", asked, "ProvisioningFailed", said);
            }
        }

        if (RefusesPods is { } why)
        {
            Complain(
                "StatefulSet",
                set,
                "FailedCreate",
                $"create Pod {pod.Name} in StatefulSet {key.Name} failed error: pods \"{pod.Name}\" is forbidden: {why}"
            );
            return;
        }

        var made = Named(pod, set["spec"]!["template"]!["metadata"]!, set["spec"]!["template"]!["spec"]!);
        if (SimulatedPods.Refusal(pod.Name, made["spec"]!.AsObject()) is { } wrong)
        {
            Complain(
                "StatefulSet",
                set,
                "FailedCreate",
                $"create Pod {pod.Name} in StatefulSet {key.Name} failed error: {wrong}"
            );
            return;
        }

        made["metadata"]!["labels"]![PodRevision.Label] = set["status"]!["updateRevision"]!.DeepClone();
        made["metadata"]!["ownerReferences"] = new JsonArray(
            new JsonObject
            {
                ["apiVersion"] = "apps/v1",
                ["kind"] = "StatefulSet",
                ["name"] = key.Name,
                ["uid"] = set["metadata"]!["uid"]!.DeepClone(),
                ["controller"] = true,
            }
        );
        table.Create(Pods, made);
    }

    /// <summary>An event. What is said again is counted there, and has a new time: once a minute, so that history stays
    /// short.</summary>
    void Complain(string kind, JsonObject about, string reason, string message)
    {
        var (key, uid) = (ObjectTable.KeyOf(about), (string)about["metadata"]!["uid"]!);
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

    static JsonObject Named(ObjectKey key, JsonNode metadata, JsonNode spec)
    {
        var named = (JsonObject)metadata.DeepClone();
        named["namespace"] = key.Namespace;
        named["name"] = key.Name;
        return new JsonObject { ["metadata"] = named, ["spec"] = spec.DeepClone() };
    }

    void Run(JsonObject pod)
    {
        if (silent.Contains(NodeOf(pod)))
        {
            FallSilent(pod);
            return;
        }

        if (
            NodeOf(pod).Length == 0
            && pod["metadata"]!["deletionTimestamp"] is null
            && (Place(pod) is null || (string?)volumes.Claim(pod)?["status"]?["phase"] == "Pending")
        )
        {
            Wait(pod);
            return;
        }

        var uid = (string)pod["metadata"]!["uid"]!;
        if (!sandboxes.TryGetValue(uid, out var sandbox))
            sandboxes[uid] = sandbox = new Sandbox { StartAt = Soon(1) };
        if (pod["metadata"]!["deletionTimestamp"] is not null)
        {
            End(pod, sandbox);
            return;
        }

        if (sandbox.Process is { } process && process.Group.Find(process.MemberId) is null)
        {
            store.Stop(process);
            (sandbox.Process, sandbox.LastExit, sandbox.StartAt) = (null, SimulatedExit.Removed, Soon(10));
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
            certificates.Refresh(table, Soon(20));
        }

        Report(pod, sandbox, image);
    }

    /// <summary>It runs for some seconds, exits, and is restarted with a growing delay.</summary>
    void Crash(Sandbox sandbox)
    {
        if (sandbox.Process is { } process)
            store.Stop(process);
        if (sandbox.Process is null && sandbox.CrashesSince is null && time.GetUtcNow() < sandbox.StartAt)
            return;
        (sandbox.Process, sandbox.CrashesSince) = (null, sandbox.CrashesSince ?? time.GetUtcNow());
        if (time.GetUtcNow() - sandbox.CrashesSince < TimeSpan.FromSeconds(4))
            return;
        (sandbox.LastExit, sandbox.CrashesSince, sandbox.CrashedAt) = (CrashExit, null, time.GetUtcNow());
        sandbox.StartAt = Soon(Math.Min(300, 10 * Math.Pow(2, Math.Min(sandbox.Restarts++, 10))));
    }

    /// <summary>Each start of a store process takes the next one.</summary>
    public string AddressOf(int number) => $"{Network}.{number / 250}.{number % 250 + 1}";

    /// <summary>A kubelet comes to a pod when that changes.</summary>
    static JsonNode? AnnotationsOf(JsonObject pod) => pod["metadata"]!["annotations"];

    void Start(JsonObject pod, Sandbox sandbox)
    {
        var claim = table.Get(
            Claims,
            new ObjectKey(ObjectTable.KeyOf(pod).Namespace, $"data-{ObjectTable.KeyOf(pod).Name}")
        );
        if (claim is null)
            return;
        sandbox.Certificates ??= MountedSecrets.Of(pod);
        sandbox.Annotations = AnnotationsOf(pod)?.DeepClone();
        // A pod whose Secret is missing does not start; its kubelet looks again.
        if (sandbox.Certificates?.Refresh(table, Soon(20)) == false)
            return;
        if (!Restore(pod, sandbox, out var restored))
            return;
        if (!Copy(pod, sandbox, (string)claim["metadata"]!["uid"]!, ref restored))
            return;
        var containers = pod["spec"]!["containers"]!.AsArray();
        var known = FlagsOf(containers[0]!);
        if ((containers[0]!["env"] as JsonArray)?.Any(one => (string?)one!["name"] == "STORE_PEER_NAMESPACE") == true)
            known["peer-namespace"] = ObjectTable.KeyOf(pod).Namespace;
        if (known.ContainsKey("require-auth"))
        {
            if (SecretVariable(pod, "STORE_AUTH_SETUP_PASSWORD") is not { } password)
                return;
            known["auth-setup-password"] = password;
        }
        var agent = containers.FirstOrDefault(container => (string)container!["name"]! == ContainerNames.Agent);
        (sandbox.Process, sandbox.LastExit) = store.Start(
            AddressOf(++addresses),
            (string)claim["metadata"]!["uid"]!,
            known,
            sandbox.Certificates,
            agent is null ? null : FlagsOf(agent),
            restored
        );
        if (sandbox.Process is not null)
            return;
        sandbox.StartAt = Soon(Math.Min(300, 5 * Math.Pow(2, Math.Min(sandbox.Restarts++, 10))));
    }

    /// <summary>Null while the Secret or its key is missing, and then the container does not start.</summary>
    string? SecretVariable(JsonObject pod, string name)
    {
        var variables = pod["spec"]!["containers"]![0]!["env"]!.AsArray();
        var source = variables.Single(variable => (string?)variable!["name"] == name)!["valueFrom"]!["secretKeyRef"]!;
        var secret = table.Get("secrets", ObjectTable.KeyOf(pod) with { Name = (string)source["name"]! });
        return (string?)secret?["data"]?[(string)source["key"]!] is { } value
            ? System.Text.Encoding.UTF8.GetString(Convert.FromBase64String(value))
            : null;
    }

    /// <summary>Runs the init container that restores, if there is one.</summary>
    /// <returns>False when it failed: it is started again, and the store is not.</returns>
    bool Restore(JsonObject pod, Sandbox sandbox, out IReadOnlyDictionary<string, string>? flags)
    {
        flags = null;
        if (
            (pod["spec"]!["initContainers"] as JsonArray)?.FirstOrDefault(container =>
                (string)container!["name"]! == ContainerNames.Restore
            )
            is not { } restore
        )
            return true;
        var known = FlagsOf(restore);
        // A snapshot is named without a flag, before all others.
        known.TryAdd("from", (string)restore["args"]![0]!);
        flags = known;
        sandbox.RestoreWords = store.Backups.Restore(flags["from"]);
        if (sandbox.RestoreWords.Length == 0)
            return true;
        sandbox.StartAt = Soon(Math.Min(300, 5 * Math.Pow(2, Math.Min(sandbox.Restarts++, 10))));
        return false;
    }

    /// <summary>Runs the init container that copies an etcd, if there is one.</summary>
    /// <returns>False while it follows.</returns>
    bool Copy(JsonObject pod, Sandbox sandbox, string claim, ref IReadOnlyDictionary<string, string>? flags)
    {
        if (
            (pod["spec"]!["initContainers"] as JsonArray)?.FirstOrDefault(container =>
                (string)container!["name"]! == ContainerNames.Migrate
            )
                is not { } copy
            || store.DiskOf(claim).Group is not null
        )
            return true;
        flags = FlagsOf(copy);
        if (sandbox.CopyIp is null)
            store.Etcd.Begin(sandbox.CopyIp = AddressOf(++addresses), flags["from"]);
        if ((string?)AnnotationsOf(pod)?[Annotations.SwitchOver] != "true" || !store.Etcd.SwitchOver(sandbox.CopyIp))
            return false;
        sandbox.CopyIp = null;
        return true;
    }

    /// <summary>An agent's flags, and what it has from a variable.</summary>
    static Dictionary<string, string> FlagsOf(JsonNode container) =>
        SimulatedStore.Flags(container["args"]!.AsArray().Select(argument => (string)argument!));

    void End(JsonObject pod, Sandbox sandbox)
    {
        sandbox.EndAt ??= Soon(2);
        if (time.GetUtcNow() < sandbox.EndAt)
            return;
        if (sandbox.Process is not null)
            store.Stop(sandbox.Process);
        if (sandbox.CopyIp is { } copying)
            store.Etcd.End(copying);
        sandboxes.Remove((string)pod["metadata"]!["uid"]!);
        table.Remove(Pods, ObjectTable.KeyOf(pod));
    }

    /// <summary>A volume that a pod uses stays until the pod is gone.</summary>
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
            LastExit = sandbox.LastExit,
            CrashesSince = sandbox.CrashesSince,
            JustCrashed = time.GetUtcNow() - sandbox.CrashedAt < TimeSpan.FromSeconds(2),
            ImageIsMissing = MissingImages.Contains(image),
            RestoreWords = sandbox.RestoreWords,
            CopyIp = sandbox.CopyIp,
        };
        if (sandbox.Told is { } told && told.Pod == pod && told.State == state)
        {
            volumes.Bind(pod, NodeOf(pod));
            return;
        }

        var next = (JsonObject)pod.DeepClone();
        next["spec"]!["nodeName"] ??= Place(pod);
        volumes.Bind(pod, NodeOf(next));
        next["status"] = state.Status(pod, table.Now);
        sandbox.Told = (table.Put(Pods, next), state);
    }

    /// <summary>Who has the fewest pods, is alive and has the pod's volume; null when nobody does.</summary>
    string? Place(JsonObject pod) =>
        nodes
            .Where(node => !silent.Contains(node) && !Closed.Contains(node) && volumes.Allow(pod, node))
            .MinBy(node => table.List(Pods).Count(other => NodeOf(other) == node && other != pod));

    /// <summary>In the scheduler's words of today, which are others tomorrow.</summary>
    void Wait(JsonObject pod)
    {
        if (PodState.Says(pod, "PodScheduled", false))
            return;
        var next = (JsonObject)pod.DeepClone();
        var scheduled = PodState.Condition(pod, "PodScheduled", false, table.Now);
        scheduled["message"] = "0/4 nodes are available: 4 node(s) had volume node affinity conflict.";
        next["status"] = new JsonObject { ["phase"] = "Pending", ["conditions"] = new JsonArray(scheduled) };
        table.Put(Pods, next);
    }

    /// <summary>What the node's controller writes in the kubelet's stead, and nothing else: containers are still said
    /// to run.</summary>
    void FallSilent(JsonObject pod)
    {
        if (sandboxes.Remove((string)pod["metadata"]!["uid"]!, out var sandbox) && sandbox.Process is { } process)
            store.Stop(process);
        if (pod["status"]?["conditions"] is null || PodState.Says(pod, "Ready", false))
            return;
        var next = (JsonObject)pod.DeepClone();
        next["status"]!["conditions"] = new JsonArray(
            PodState.Condition(pod, "PodScheduled", true, table.Now),
            PodState.Condition(pod, "Ready", false, table.Now)
        );
        table.Put(Pods, next);
    }

    /// <summary>After about so many seconds.</summary>
    DateTimeOffset Soon(double seconds) =>
        time.GetUtcNow() + TimeSpan.FromSeconds(seconds * (0.5 + (chance?.NextDouble() ?? 0.5)));
}
