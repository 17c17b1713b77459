using System.Net;
using Store.Backup.Targets;

namespace Store.Kubeadm;

/// <summary>The user's request to run a shadow on this node.</summary>
/// <param name="Directory">The parent of the member's data directory.</param>
/// <param name="Agent">The backup agent, or <c>null</c> for a shadow without backups.</param>
sealed record ShadowRequest(ServerImage Image, string Directory, IPAddress MetricsAddress, AgentSettings? Agent);

/// <param name="Flags">The agent's flags that the user has chosen.</param>
/// <param name="Mounts">The paths that those flags name.</param>
sealed record AgentSettings(
    LocationOptions Location,
    string KeyFile,
    IReadOnlyList<string> Flags,
    IReadOnlyList<HostMount> Mounts
);

/// <summary>A file or directory of the node that a container sees at the same path.</summary>
sealed record HostMount(string Path, bool IsFile = false, bool IsWritable = false);
