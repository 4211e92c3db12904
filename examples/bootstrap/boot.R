# Resamples R's `mtcars` data, and fits fuel use against weight to each sample.
# Usage: Rscript boot.R SEED
set.seed(as.integer(commandArgs(trailingOnly = TRUE)[1]))
slope <- replicate(1000, {
  rows <- sample(nrow(mtcars), replace = TRUE)
  coef(lm(mpg ~ wt, data = mtcars[rows, ]))[["wt"]]
})
write.csv(data.frame(slope), "slopes.csv", row.names = FALSE)
