namespace Chaos.Tests;

static class Script
{
    /// <summary>Runs shell commands until one fails, and returns their output.</summary>
    /// <exception cref="InvalidOperationException">A command failed.</exception>
    public static async Task<string> RunAsync(string commands) =>
        (await Shell.RunAsync("sh", ["-ec", commands], null, Wait.DefaultTimeout)).Succeeded().Output.Trim();
}
