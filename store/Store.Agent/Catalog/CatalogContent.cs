using Store.Agent.Format;

namespace Store.Agent.Catalog;

/// <summary>The result of reading a <see cref="BackupCatalog"/>.</summary>
/// <param name="Backups">Of all clusters whose backups are here.</param>
/// <param name="Unusable">Manifests that could not be used, and why; their backups are not among the others.</param>
public sealed record CatalogContent(IReadOnlyList<Manifest> Backups, IReadOnlyList<BackupException> Unusable)
{
    public const int ReportedMax = 10,
        ReportedLengthMax = 400;

    /// <summary>For logs and reports, why the first of them cannot be used, and how many more there are. Whoever can
    /// write to the location can put any number there, under long names.</summary>
    public IReadOnlyList<string> UnusableSummary =>
        [
            .. Unusable
                .Take(ReportedMax)
                .Select(problem => problem.Message)
                .Select(why => why.Length <= ReportedLengthMax ? why : why[..ReportedLengthMax] + "..."),
            .. Unusable.Count <= ReportedMax ? [] : new[] { $"and {Unusable.Count - ReportedMax} more" },
        ];
}
