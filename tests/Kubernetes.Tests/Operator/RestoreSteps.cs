namespace Kubernetes.Tests;

/// <summary>Monitors and confirms a StoreRestore as a user would.</summary>
static class RestoreSteps
{
    /// <summary>Waits until the StoreRestore reaches the given phase, and returns its status message.</summary>
    public static async Task<string> UntilAsync(string name, string phase, TimeSpan within)
    {
        var message = "";
        await Kubectl.UntilAsync(
            async () =>
            {
                var status = (await Kubectl.ReadAsync("storerestores", name)).GetProperty("status");
                if (!status.TryGetProperty("phase", out var current) || current.GetString() != phase)
                    return $"the StoreRestore is not in phase {phase}: {status}";
                message = status.GetProperty("message").GetString()!;
                return null;
            },
            within
        );
        return message;
    }

    /// <summary>
    /// Confirms the restore. This method uses a confirmation value that is valid only if the cluster has never been
    /// restored.
    /// </summary>
    public static Task<string> ConfirmAsync(string name, string cluster) =>
        Kubectl.RunAsync(
            "patch",
            "storerestore",
            name,
            "--type=merge",
            "-p",
            $$"""{"spec": {"confirm": "{{cluster}}@incarnation=1"} }"""
        );
}
