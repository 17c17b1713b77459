namespace EndToEnd.Tests;

/// <summary>A StoreRestore on its way, as the person who asked for it follows it.</summary>
static class RestoreSteps
{
    /// <returns>What the StoreRestore says when it has come so far.</returns>
    public static async Task<string> UntilAsync(string name, string phase, TimeSpan within)
    {
        var said = "";
        await Kubectl.UntilAsync(
            async () =>
            {
                var status = (await Kubectl.ReadAsync("storerestores", name)).GetProperty("status");
                if (!status.TryGetProperty("phase", out var current) || current.GetString() != phase)
                    return $"not {phase}: {status}";
                said = status.GetProperty("message").GetString()!;
                return null;
            },
            within
        );
        return said;
    }

    /// <summary>For a cluster that was never restored before.</summary>
    public static Task<string> ConfirmAsync(string name, string cluster) =>
        Kubectl.RunAsync(
            "patch",
            "storerestore",
            name,
            "--type=merge",
            "-p",
            $$"""{"spec": {"confirm": "{{cluster}}@epoch=1"} }"""
        );
}
