#pragma once

void inf_crash_report_enable (void);
