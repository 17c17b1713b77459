using System.Text;
using System.Text.Json;
using Store.Migrate;
using Store.Storage.Files;

namespace Store.Kubeadm;

/// <summary>The progress of one node's migration.</summary>
enum NodeStage
{
    /// <summary>The old server still has its manifest.</summary>
    Preparing,

    /// <summary>The old server is being stopped and its data set aside. The new server has never run.</summary>
    Replacing,

    /// <summary>The new server runs in the bridge pod. From this stage on, it may have acknowledged writes.</summary>
    Bridged,

    /// <summary>The etcd pod has its new manifest and takes over from the bridge pod.</summary>
    HandingOver,
}

/// <summary>
/// Changes the files of a control plane node. Every change is durable, and can be repeated after a crash.
/// <code>
///   KUBERNETES-DIR/
///     manifests/                     static pods
///     store-migration.json           the plan; it exists until the migration is complete
///     previous-etcd-image            the image that the last migration replaced; no restore can rewind this file
///   DATA-DIR/                        unchanged, because it is often a dedicated disk, and backup jobs write to it
///     member/                        the active data; a regular file while no server may start
///     migration/                     gate files, and the copy in staged/member
///     previous-SERVER-TIME/member/   the old server's data
/// </code>
/// </summary>
sealed class NodeFiles(string kubernetesDirectory, string dataDirectory)
{
    public const string EtcdPod = "etcd";

    const string Placeholder = "A migration is in progress. Run `store kubeadm migrate` or `store kubeadm rollback`.\n";

    readonly string member = Path.Combine(dataDirectory, "member");
    readonly string work = WorkDirectoryOf(dataDirectory);

    public string Manifests => Path.Combine(kubernetesDirectory, "manifests");

    public string Work => work;

    public string Snapshot => SnapshotIn(dataDirectory);

    /// <summary>The data directory that receives the copy.</summary>
    public string Staged => StagedIn(dataDirectory);

    public bool HasStagedData => Directory.Exists(StagedMember);

    /// <summary>Whether the data directory was written by etcd. StoreCluster has a file at this path.</summary>
    public bool HasEtcdData => Directory.Exists(Path.Combine(member, "snap"));

    public ServerImage? PreviousEtcdImage =>
        File.Exists(PreviousImageFile) ? ServerImage.Parse(File.ReadAllText(PreviousImageFile).Trim()) : null;

    string PreviousImageFile => Path.Combine(kubernetesDirectory, "previous-etcd-image");

    string StagedMember => Path.Combine(Staged, "member");

    string VerifiedFile => Path.Combine(work, "verified");

    public NodeStage Stage =>
        (IsGateOpen, HasServer(EtcdPod)) switch
        {
            (false, true) => NodeStage.Preparing,
            (false, false) => NodeStage.Replacing,
            (true, false) => NodeStage.Bridged,
            (true, true) => NodeStage.HandingOver,
        };

    bool IsGateOpen => OpenGates.Length > 0;

    string[] OpenGates => Directory.Exists(work) ? Directory.GetFiles(work, "*.open") : [];

    public static string SnapshotIn(string dataDirectory) =>
        Path.Combine(WorkDirectoryOf(dataDirectory), "snapshot.db");

    public static string StagedIn(string dataDirectory) => Path.Combine(WorkDirectoryOf(dataDirectory), "staged");

    public static string ManifestPath(string kubernetesDirectory, string pod) =>
        Path.Combine(kubernetesDirectory, "manifests", $"{pod}.yaml");

    /// <summary>
    /// Returns the file that a pod writes when it reaches its gate, and the file that opens the gate.
    /// </summary>
    public static (string Reached, string Open) GateFiles(string dataDirectory, string id) =>
        (
            Path.Combine(WorkDirectoryOf(dataDirectory), $"{id}.reached"),
            Path.Combine(WorkDirectoryOf(dataDirectory), $"{id}.open")
        );

    public static bool HasPlan(string kubernetesDirectory) => File.Exists(PlanPath(kubernetesDirectory));

    /// <summary>Returns the plan of the unfinished migration, or <c>null</c> if there is none.</summary>
    public static MigrationPlan? ReadPlan(string kubernetesDirectory)
    {
        var path = PlanPath(kubernetesDirectory);
        try
        {
            return File.Exists(path)
                ? JsonSerializer.Deserialize(File.ReadAllBytes(path), KubeadmJson.Default.MigrationPlan)
                : null;
        }
        catch (JsonException e)
        {
            throw new MigrationException(
                $"{path} is not a migration plan ({e.Message}); use the version that wrote it"
            );
        }
    }

    /// <summary>Writes the plan of a new migration, or changes the plan of the unfinished one.</summary>
    public void WritePlan(MigrationPlan plan)
    {
        if (!HasPlan(kubernetesDirectory))
            Remove(work);
        Disk.CreateDirectory(work);
        Disk.WriteAtomically(
            PlanPath(kubernetesDirectory),
            JsonSerializer.SerializeToUtf8Bytes(plan, KubeadmJson.Default.MigrationPlan)
        );
    }

    /// <summary>Ends the migration. The plan is deleted first, because its stage depends on the gate files.</summary>
    public void RemovePlan()
    {
        RemovePod(TemporaryPod.RestoreName);
        RemovePod(TemporaryPod.BridgeName);
        RemoveFile(PlanPath(kubernetesDirectory));
        Remove(work);
    }

    /// <summary>
    /// Returns whether the plan outlived its data, which happens when <c>kubeadm reset</c> empties the data directory.
    /// </summary>
    /// <exception cref="MigrationException">The data is missing, although the node has not been reset.</exception>
    public bool IsAbandoned() =>
        !Directory.Exists(work)
        && (
            File.Exists(ManifestPath(kubernetesDirectory, TemporaryPod.BridgeName))
            || File.Exists(ManifestPath(kubernetesDirectory, EtcdPod)) && !HasServer(EtcdPod)
                ? throw new MigrationException($"{work} does not exist; mount the disk of {dataDirectory}")
                : true
        );

    /// <summary>Returns whether the pod has a manifest that runs a server.</summary>
    public bool HasServer(string name) =>
        ManifestPath(kubernetesDirectory, name) is var path
        && File.Exists(path)
        && !File.ReadAllText(path).Contains(TemporaryPod.IdleId, StringComparison.Ordinal);

    /// <summary>Makes the kubelet stop the pod's server.</summary>
    public void Idle(string name, MigrationPlan plan)
    {
        if (HasServer(name))
            WritePod(name, TemporaryPod.Idle(plan, name).Manifest);
    }

    public bool HasPod(string name, string manifest) =>
        ManifestPath(kubernetesDirectory, name) is var path && File.Exists(path) && File.ReadAllText(path) == manifest;

    public void WritePod(string name, string manifest)
    {
        if (!HasPod(name, manifest))
            WriteManifest(kubernetesDirectory, name, manifest);
    }

    public static void WriteManifest(string kubernetesDirectory, string name, string manifest)
    {
        // The kubelet ignores files whose names start with a dot.
        var hidden = ManifestPath(kubernetesDirectory, $".{name}");
        Disk.WriteAtomically(hidden, Encoding.UTF8.GetBytes(manifest));
        Disk.Rename(hidden, ManifestPath(kubernetesDirectory, name));
    }

    public void RemovePod(string name) => RemoveFile(ManifestPath(kubernetesDirectory, name));

    /// <summary>
    /// Writes a pod's manifest. If it differs from the current one, the pod must reach its gate again.
    /// </summary>
    public void WritePod(TemporaryPod pod)
    {
        if (!HasPod(pod.Name, pod.Manifest))
            RemoveFile(GateFiles(dataDirectory, pod.Id).Reached);
        WritePod(pod.Name, pod.Manifest);
    }

    /// <summary>Returns the version of the gate program once the pod has reached its gate, or <c>null</c>.</summary>
    public string? ReadGate(TemporaryPod pod) =>
        GateFiles(dataDirectory, pod.Id).Reached is var path && File.Exists(path) ? File.ReadAllText(path) : null;

    /// <summary>Starts the new server, on the copy if there is one, and otherwise on an empty directory.</summary>
    public void OpenGate(TemporaryPod pod)
    {
        if (Directory.Exists(StagedMember))
            Move(StagedMember, member);
        else if (File.Exists(member))
            RemoveFile(member);
        Disk.WriteAtomically(GateFiles(dataDirectory, pod.Id).Open, default);
    }

    /// <summary>Whether the copy is complete. It stays complete for as long as the old server is stopped.</summary>
    public bool HasVerifiedCopy => File.Exists(VerifiedFile);

    public void MarkCopyVerified() => Disk.WriteAtomically(VerifiedFile, default);

    public void RemoveCopy()
    {
        RemoveFile(VerifiedFile);
        RemovePod(TemporaryPod.RestoreName);
        RemoveFile(Snapshot);
        Remove(Staged);
    }

    public string KeptDirectory(ServerKind server, MigrationPlan plan) =>
        Path.Combine(dataDirectory, $"previous-{server.ToString().ToLowerInvariant()}-{plan.Timestamp}");

    /// <summary>
    /// Moves the stopped server's data to where no manifest refers to it. Until the new server starts, a placeholder
    /// prevents either server from bootstrapping an empty cluster.
    /// </summary>
    public void SetAsideOldData(MigrationPlan plan)
    {
        if (plan.Source == ServerKind.Etcd)
            Disk.WriteAtomically(PreviousImageFile, Encoding.UTF8.GetBytes($"{plan.EtcdImage}\n"));
        if (!Directory.Exists(KeptMember(plan)))
            Move(member, KeptMember(plan));
        if (!Path.Exists(member))
            Disk.WriteAtomically(member, Encoding.UTF8.GetBytes(Placeholder));
    }

    /// <summary>Replaces the data, which may have been lost, with the copy. No server may be able to start.</summary>
    public void ReplaceData(MigrationPlan plan)
    {
        if (Directory.Exists(member))
            Move(member, KeptMember(plan));
        Move(StagedMember, member);
    }

    /// <summary>Returns whether the old data has been set aside.</summary>
    public bool HasKeptData(MigrationPlan plan) => Directory.Exists(KeptMember(plan));

    /// <summary>
    /// Reverses <see cref="OpenGate"/> and <see cref="SetAsideOldData"/>, in that order, so that a crash leaves a state
    /// from which the migration can also be resumed. No server may be running.
    /// </summary>
    public void RestoreOldData(MigrationPlan plan)
    {
        var hasStarted = IsGateOpen;
        Array.ForEach(OpenGates, RemoveFile);
        if (HasKeptData(plan))
        {
            if (Directory.Exists(member))
                Move(member, StagedMember);
            Move(KeptMember(plan), member);
        }
        WritePod(EtcdPod, plan.Manifest);
        Remove(KeptDirectory(plan.Source, plan));
        if (hasStarted && Directory.Exists(StagedMember))
            Move(StagedMember, Path.Combine(KeptDirectory(plan.Target, plan), "member"));
    }

    /// <summary>Reverses <see cref="OpenGate"/> on a node that joined. No server may be running.</summary>
    public void SetAsideNewData(MigrationPlan plan)
    {
        if (Directory.Exists(member))
            Move(member, Path.Combine(KeptDirectory(plan.Target, plan), "member"));
        Array.ForEach(OpenGates, RemoveFile);
    }

    string KeptMember(MigrationPlan plan) => Path.Combine(KeptDirectory(plan.Source, plan), "member");

    static string WorkDirectoryOf(string dataDirectory) => Path.Combine(dataDirectory, "migration");

    static string PlanPath(string kubernetesDirectory) => Path.Combine(kubernetesDirectory, "store-migration.json");

    /// <summary>Moves a directory, replacing the placeholder if the destination is one.</summary>
    static void Move(string from, string to)
    {
        Disk.CreateDirectory(Path.GetDirectoryName(to)!);
        if (File.Exists(to))
            File.Delete(to);
        Directory.Move(from, to);
        Disk.SyncDirectory(Path.GetDirectoryName(to)!);
        Disk.SyncDirectory(Path.GetDirectoryName(from)!);
    }

    public static void RemoveFile(string path)
    {
        if (!File.Exists(path))
            return;
        File.Delete(path);
        Disk.SyncDirectory(Path.GetDirectoryName(path)!);
    }

    static void Remove(string directory)
    {
        if (Directory.Exists(directory))
            Directory.Delete(directory, recursive: true);
    }
}
