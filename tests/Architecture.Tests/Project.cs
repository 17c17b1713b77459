using System.Xml.Linq;

namespace Architecture.Tests;

sealed record Project(
    string Name,
    string Path,
    string AssemblyName,
    IReadOnlySet<string> References,
    IReadOnlySet<string> Packages,
    bool IsDeterministicCore
)
{
    /// <summary>All projects by name, each with its direct project and package references.</summary>
    public static readonly IReadOnlyDictionary<string, Project> All = Repository
        .SourceFiles("*.csproj")
        .Select(Read)
        .ToDictionary(project => project.Name, StringComparer.Ordinal);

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
