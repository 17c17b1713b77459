using k8s.Models;

namespace Operator.Core.Model;

/// <summary>Builds the volumes and mounts of a member's pod.</summary>
static class PodVolumes
{
    /// <summary>The file mode 0440.</summary>
    public const int SecretMode = 288;

    public static V1VolumeMount Data() => new() { Name = "data", MountPath = "/data" };

    /// <summary>Returns the names of the volumes that the containers mount.</summary>
    public static IEnumerable<string> MountedBy(IEnumerable<V1Container> containers) =>
        containers.SelectMany(container => container.VolumeMounts ?? []).Select(mount => mount.Name);

    public static V1VolumeMount ReadOnly(string volume, string directory) =>
        new()
        {
            Name = volume,
            MountPath = directory,
            ReadOnlyProperty = true,
        };

    /// <summary>
    /// Creates a Secret volume with only the given entries. The file mode is 0440, which the store can read through the
    /// pod's fsGroup.
    /// </summary>
    /// <param name="optional">Whether the pod can start without the Secret.</param>
    public static V1Volume Secret(string volume, string secret, IEnumerable<string>? entries, bool optional = false) =>
        new()
        {
            Name = volume,
            Secret = new V1SecretVolumeSource
            {
                SecretName = secret,
                Items = entries?.Select(entry => new V1KeyToPath { Key = entry, Path = entry }).ToList(),
                DefaultMode = SecretMode,
                Optional = optional ? true : null,
            },
        };

    /// <summary>
    /// Replaces mount paths in a container's message with Secret names and keys, which users are more likely to
    /// recognize.
    /// </summary>
    internal static string ReplaceSecretPaths(
        string message,
        IEnumerable<V1VolumeMount> mounts,
        IEnumerable<V1Volume> volumes
    )
    {
        var secrets =
            from mount in mounts
            join volume in volumes on mount.Name equals volume.Name
            where volume.Secret is not null
            select (DirectoryPath: $"{mount.MountPath}/", Name: volume.Secret.SecretName);
        return secrets.Aggregate(message, (text, secret) =>
            text.Replace(secret.DirectoryPath, $"Secret {secret.Name}, key ", StringComparison.Ordinal)
        );
    }
}
