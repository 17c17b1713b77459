namespace Testing;

/// <summary>
/// A temporary application chart that has the store-cluster chart as a dependency with the alias etcd and the condition
/// etcd.enabled.
/// </summary>
public sealed class ParentChart : IDisposable
{
    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("parent-chart-");

    /// <param name="repository">The root directory of the repository.</param>
    /// <param name="values">The content of the parent's values.yaml.</param>
    /// <param name="template">The content of the parent's only template.</param>
    public ParentChart(string repository, string values, string template = "")
    {
        var source = Path.Combine(repository, "charts/store-cluster");
        foreach (var file in Directory.GetFiles(source, "*", SearchOption.AllDirectories))
            Write($"charts/store-cluster/{Path.GetRelativePath(source, file)}", File.ReadAllText(file));
        Write("values.yaml", values);
        Write("templates/application.yaml", template);
        Write(
            "Chart.yaml",
            """
            apiVersion: v2
            name: application
            version: 1.0.0
            dependencies:
              - {name: store-cluster, alias: etcd, version: "*", condition: etcd.enabled}
            """
        );
    }

    public string Location => directory.FullName;

    public void Dispose() => directory.Delete(recursive: true);

    void Write(string name, string content)
    {
        var path = Path.Combine(Location, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, content);
    }
}
