using System.Xml.Linq;

namespace Architecture.Tests;

/// <summary>Provides access to the projects and source files of the repository.</summary>
static class Repository
{
    public static readonly string Root = FindRoot();

    /// <summary>The build configuration (Debug or Release). The tests run from bin/CONFIGURATION/FRAMEWORK.</summary>
    public static readonly string Configuration = new DirectoryInfo(AppContext.BaseDirectory).Parent!.Name;

    /// <summary>All projects by name, each with its direct project and package references.</summary>
    public static readonly IReadOnlyDictionary<string, Project> Projects = SourceFiles("*.csproj")
        .Select(Project.Read)
        .ToDictionary(project => project.Name, StringComparer.Ordinal);

    /// <summary>Finds files without entering build output, which builds and tests change concurrently.</summary>
    /// <param name="directory">The directory to search, or <c>null</c> for the whole repository.</param>
    public static IEnumerable<string> SourceFiles(string pattern, string? directory = null) =>
        Directory
            .EnumerateFiles(directory ?? Root, pattern)
            .Where(IsSource)
            .Concat(
                Directory
                    .EnumerateDirectories(directory ?? Root)
                    .Where(IsSource)
                    .SelectMany(child => SourceFiles(pattern, child))
            );

    public static string Relative(string path) => Path.GetRelativePath(Root, path);

    static bool IsSource(string path) =>
        !Path.GetRelativePath(Root, path)
            .Split(Path.DirectorySeparatorChar)
            .Any(part => part is "bin" or "obj" or "out" or ".git" or "node_modules");

    static string FindRoot()
    {
        var directory = new DirectoryInfo(AppContext.BaseDirectory);
        while (directory is not null && !File.Exists(Path.Combine(directory.FullName, "Operator.sln")))
            directory = directory.Parent;
        return directory?.FullName
            ?? throw new InvalidOperationException(
                "Operator.sln was not found in any parent directory of the test assembly"
            );
    }
}

sealed record Project(
    string Name,
    string Path,
    string AssemblyName,
    IReadOnlySet<string> References,
    IReadOnlySet<string> Packages,
    bool IsDeterministicCore
)
{
    public bool IsTest => Repository.Relative(Path).StartsWith("tests/", StringComparison.Ordinal);

    public string DirectoryPath => System.IO.Path.GetDirectoryName(Path)!;

    public IEnumerable<string> SourceFiles => Repository.SourceFiles("*.cs", DirectoryPath);

    public static Project Read(string path)
    {
        var xml = XDocument.Load(path);
        var references = xml.Descendants("ProjectReference")
            .Select(reference => System.IO.Path.GetFileNameWithoutExtension(reference.Attribute("Include")!.Value));
        var packages = xml.Descendants("PackageReference").Select(reference => reference.Attribute("Include")!.Value);
        var name = System.IO.Path.GetFileNameWithoutExtension(path);
        return new(
            name,
            path,
            xml.Descendants("AssemblyName").SingleOrDefault()?.Value ?? name,
            references.ToHashSet(StringComparer.Ordinal),
            packages.ToHashSet(StringComparer.Ordinal),
            xml.Descendants("DeterministicCore").Any(element => element.Value == "true")
        );
    }
}
