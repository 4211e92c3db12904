# Prints the 95 % bootstrap interval of the slope.
# Usage: Rscript interval.R FILE...
slope <- unlist(lapply(commandArgs(trailingOnly = TRUE), function(file) read.csv(file)$slope))
bounds <- quantile(slope, c(0.025, 0.975))
cat(sprintf("%d samples: %.3f to %.3f mpg per 1000 lb\n", length(slope), bounds[1], bounds[2]))
