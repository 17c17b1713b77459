namespace Chaos.Tests;

/// <summary>One native build with all defects, each of which is enabled by an environment variable.</summary>
static class DefectiveBuild
{
    const string Variable = "CHAOS_DEFECT";

    /// <summary>The directory of an earlier build, which saves the minutes of a native compilation.</summary>
    static readonly string? Reused = Environment.GetEnvironmentVariable("STORE_DEFECTS_DIR");

    static readonly string Output = Repository.At(Reused ?? "out/store-defects");
    static readonly Lazy<Task> Build = new(() => Reused is null ? BuildAsync() : Task.CompletedTask);

    /// <summary>Returns a program that runs the store with one defect.</summary>
    public static async Task<string> ProgramAsync(string defect)
    {
        await Build.Value;
        var path = Path.Combine(Output, Defect.All.Single(each => each.Name == defect).Name);
        await File.WriteAllTextAsync(path, $"#!/bin/sh\n{Variable}={defect} exec '{Output}/store' \"$@\"\n");
        File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        return path;
    }

    static async Task BuildAsync()
    {
        var copy = Directory.CreateTempSubdirectory("store-defects-").FullName;
        try
        {
            foreach (var file in Repository.SourceFiles("*"))
            {
                var target = new FileInfo(Path.Combine(copy, Repository.Relative(file)));
                target.Directory!.Create();
                File.Copy(file, target.FullName);
            }
            foreach (var defect in Defect.All)
                await InsertAsync(defect, Path.Combine(copy, "store", defect.File));
            string[] publish = ["NATIVE_SYMBOLS=false", Path.Combine(copy, ".ci/publish-store"), Output];
            (await Shell.RunAsync("env", publish, null, TimeSpan.FromMinutes(30))).Succeeded();
        }
        finally
        {
            Directory.Delete(copy, recursive: true);
        }
    }

    static async Task InsertAsync(Defect defect, string path)
    {
        var isEnabled = $"(Environment.GetEnvironmentVariable(\"{Variable}\") == \"{defect.Name}\")";
        var replacement = defect.Replacement.Replace("DEFECT", isEnabled, StringComparison.Ordinal);
        var source = await File.ReadAllTextAsync(path);
        await File.WriteAllTextAsync(path, source.Replace(defect.Original, replacement, StringComparison.Ordinal));
    }
}
