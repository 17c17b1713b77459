using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Store.Kubernetes.Objects;
using Store.State.History;

namespace Store.Kubernetes.Undo;

/// <summary>
/// The Secret or ConfigMap in which Helm stores one revision of a release. Helm uses neither owner references nor
/// deletion timestamps, but its annotations and the record's status play the same roles.
/// </summary>
sealed partial record HelmRecord(string Namespace, string Release, int Revision)
{
    /// <summary>The records form a log, which would have two deployed revisions if an old one were replaced.</summary>
    public string RollbackAdvice(IUndoCommands commands) =>
        $"only Helm changes its history; to make it match, run: {commands.HelmRollback(Release, Revision, Namespace)}";

    /// <summary>Returns <c>null</c> for any other object.</summary>
    public static HelmRecord? Of(KubernetesKey key) =>
        key is { Resource.Directory: "secrets" or "configmaps", Namespace: { } space }
        && RecordName().Match(key.Name) is { Success: true, Groups: var groups }
            ? new(space, groups["release"].Value, int.Parse(groups["revision"].Value, CultureInfo.InvariantCulture))
            : null;

    /// <summary>Returns the release that installed an object. Both parts are <c>null</c> if there is none.</summary>
    public static (string? Namespace, string? Release) ReleaseOf(JsonNode? resource) =>
        (
            resource.Text("metadata", "annotations", "meta.helm.sh/release-namespace"),
            resource.Text("metadata", "annotations", "meta.helm.sh/release-name")
        );

    /// <summary>Helm writes this status before it deletes anything, and cannot upgrade such a release.</summary>
    public static bool IsUninstalling(KubernetesKey key, JsonNode? resource) =>
        Of(key) is not null && resource.Text("metadata", "labels", "status") == "uninstalling";

    [GeneratedRegex(
        @"^sh\.helm\.release\.v1\.(?<release>[a-z0-9][a-z0-9.-]*)\.v(?<revision>[0-9]{1,9})\z",
        RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 10_000
    )]
    private static partial Regex RecordName();
}
