namespace Testing;

/// <summary>Installs Node.js test programs and their npm dependencies.</summary>
public static class NodeProgram
{
    /// <summary>Copies a program out of the source tree and installs the packages that its lock file lists.</summary>
    /// <param name="sources">The program's directory, relative to tests/.</param>
    /// <param name="name">The directory in out/. Tests that can run concurrently need different names.</param>
    /// <returns>The directory that contains the installed copy.</returns>
    public static async Task<string> InstallAsync(
        string sources,
        CancellationToken cancellationToken,
        string? name = null
    )
    {
        Prerequisite.RequireTier2("Node.js");
        var result = await Shell.RunAsync(
            Repository.At("tests/environments/node-program"),
            [sources, name ?? ""],
            null,
            TimeSpan.FromMinutes(10),
            cancellationToken: cancellationToken
        );
        return result.Succeeded().Output.TrimEnd();
    }
}
